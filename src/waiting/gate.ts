/** A one-shot event that callers can await. */
export interface Gate {
  /** Resolves at the first call of `open`. */
  readonly opened: Promise<void>;
  readonly open: () => void;
}

export function makeGate(): Gate {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}
