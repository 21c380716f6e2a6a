/** Traces: finds what an outgoing message has besides its id: its trace and the time of sending. */
import type { Impulse } from "../../impulse.ts";
import { currentTrace, type TraceContext } from "../../trace-context.ts";
import type { Marks } from "./headers.ts";

export class Traces {
  readonly #current: (() => Partial<TraceContext> | undefined) | undefined;
  readonly #failed: (cause: unknown) => void;
  /** The traces of messages that were transmitted here, and may still wait. */
  readonly #own = new WeakMap<Impulse, TraceContext>();

  /**
   * @param current Returns the trace of the code that is calling `transmit`, if there is one.
   * @param failed Called when `current` throws. The message is then sent without a trace.
   */
  constructor(
    current: (() => Partial<TraceContext> | undefined) | undefined,
    failed: (cause: unknown) => void,
  ) {
    this.#current = current;
    this.#failed = failed;
  }

  /** Call this during `transmit`, while `current` still returns the caller's trace. */
  note(impulse: Impulse): void {
    if (this.#current === undefined || impulse.source !== undefined) return;
    const trace = currentTrace(this.#current, this.#failed);
    if (trace !== undefined) this.#own.set(impulse, trace);
  }

  /**
   * The marks from its plexus or another ganglion; a trace that was noted here takes precedence.
   * Undefined for most messages, which have none.
   */
  marksOf(impulse: Impulse): Marks | undefined {
    const own = this.#current === undefined ? undefined : this.#own.get(impulse);
    const trace = own ?? impulse.trace;
    const { sentAtMs, call } = impulse;
    const isPlain = trace === undefined && sentAtMs === undefined && call === undefined;
    return isPlain ? undefined : { trace, sentAtMs, call };
  }
}
