/**
 * A protocol as a deterministic state machine, without sockets, clocks or its own source of
 * randomness (sans-I/O). The same inputs in the same order give the same outputs.
 */
export interface Machine<Input, Output> {
  /**
   * Handles an input that arrived at `nowMs` (monotonic milliseconds, origin chosen by the caller).
   */
  receive(input: Input, nowMs: number): void;
  /** Runs the timers that are due at `nowMs`. Early or repeated calls have no effect. */
  wake(nowMs: number): void;
  /**
   * Removes and returns the pending outputs, oldest first. Call it after every `receive` and
   * `wake`.
   */
  drain(): Output[];
  /** When to call `wake` next; undefined while no timer is pending. */
  readonly deadlineMs: number | undefined;
}
