/**
 * Turn: runs a function once at the end of this turn of the event loop, however often that is
 * requested.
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

/** Resolves at the end of this turn of the event loop. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => void atTurnEnd(resolve));
}

/** @returns A function that prevents it. */
function atTurnEnd(act: () => void): () => void {
  // Browsers have no `setImmediate`.
  if (typeof setImmediate === "undefined") {
    const timer = setTimeout(act);
    return () => clearTimeout(timer);
  }
  const immediate = setImmediate(act);
  return () => clearImmediate(immediate);
}
