/**
 * Runs a function once at the end of the current event-loop tick (`setImmediate`), however often it
 * is scheduled.
 */
export class Turn {
  readonly #act: () => void;
  #cancel: (() => void) | undefined;

  constructor(act: () => void) {
    this.#act = act;
  }

  ask(): void {
    this.#cancel ??= atTurnEnd(() => {
      this.#cancel = undefined;
      this.#act();
    });
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}

/** Resolves at the end of the current event-loop tick. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => void atTurnEnd(resolve));
}

/** @returns A function that cancels the call. */
function atTurnEnd(act: () => void): () => void {
  // Browsers have no `setImmediate`.
  if (typeof setImmediate === "undefined") {
    const timer = setTimeout(act);
    return () => clearTimeout(timer);
  }
  const immediate = setImmediate(act);
  return () => clearImmediate(immediate);
}
