/** Makes the `return` of an async generator take effect while it waits for its next value. */

/**
 * A plain generator handles `return` only after its pending step, which may never end.
 * @param start Creates the generator, which must end its pending step when `stop` aborts.
 */
export function stoppable<Generator extends AsyncGenerator<unknown, void, undefined>>(
  start: (stop: AbortSignal) => Generator,
): Generator {
  const controller = new AbortController();
  const generator = start(controller.signal);
  const end = generator.return.bind(generator);
  generator.return = (value) => {
    controller.abort();
    return end(value);
  };
  return generator;
}
