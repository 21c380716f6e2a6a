/** Marking: what a plexus notes on messages that are transmitted on it, if its options ask for it. */
import type { Impulse } from "../impulse.ts";
import { currentTrace, type TraceContext } from "../trace-context.ts";

/** Each costs messages of this plexus some bytes and time, but other messages nothing. */
export interface MarkingOptions {
  /**
   * Called for each message that is transmitted on this plexus. Returns the trace it belongs to, which
   * receivers find in `impulse.trace`. Invalid trace contexts are omitted.
   */
  readonly traceContext?: (() => Partial<TraceContext> | undefined) | undefined;
  /** Tells receivers when a message was transmitted, in `impulse.sentAt`. Default: false. */
  readonly timestamps?: boolean | undefined;
}

export class Marking {
  readonly #options: MarkingOptions;
  readonly #failed: (cause: unknown) => void;

  /** @param failed Called when `traceContext` throws. The message is then sent without a trace. */
  constructor(options: MarkingOptions, failed: (cause: unknown) => void) {
    this.#options = options;
    this.#failed = failed;
  }

  /** Call this during `transmit`, while `traceContext` still returns the caller's trace. */
  mark(impulse: Impulse, call?: Uint8Array): void {
    const { traceContext, timestamps } = this.#options;
    impulse.mark({
      trace: traceContext && currentTrace(traceContext, this.#failed),
      sentAtMs: timestamps ? Date.now() : undefined,
      call,
    });
  }
}
