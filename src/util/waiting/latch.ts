/** A one-shot event that callers can await. */
export interface Latch {
  /** Resolves at the first call of `open`. */
  readonly opened: Promise<void>;
  readonly open: () => void;
}

export function makeLatch(): Latch {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}
