/** Finds the optional headers of an outgoing message: trace context, send time and so on. */
import type { Impulse } from "../../core/impulse.ts";
import { currentTrace, type TraceContext } from "../../core/trace-context.ts";
import { idFieldsOf } from "../../protocol/schema-id.ts";
import type { Marks } from "./marks.ts";

/** The longest `traceparent`, `tracestate` and `baggage` together. */
const traceBytesMax = 9 * 1024;

export function traceByteCount(trace: TraceContext | undefined): number {
  const { traceparent = "", tracestate = "", baggage = "" } = trace ?? {};
  return traceparent.length + tracestate.length + baggage.length;
}

export class OutgoingTraces {
  readonly #current: (() => Partial<TraceContext> | undefined) | undefined;
  readonly #failed: (what: string, cause: unknown) => void;
  /** The trace contexts of locally transmitted messages, which may still be queued. */
  readonly #own = new WeakMap<Impulse, TraceContext>();

  /**
   * @param current Returns the trace of the code that is calling `transmit`, if there is one.
   * @param failed Called when a message is sent without its trace or its baggage.
   */
  constructor(
    current: (() => Partial<TraceContext> | undefined) | undefined,
    failed: (what: string, cause: unknown) => void,
  ) {
    this.#current = current;
    this.#failed = failed;
  }

  /** Captures the caller's trace context. Call it during `transmit`, while `current` returns it. */
  capture(impulse: Impulse): void {
    if (this.#current === undefined || impulse.source !== undefined) return;
    const trace = currentTrace(this.#current, this.#failed);
    if (trace !== undefined) this.#own.set(impulse, trace);
  }

  /** The most bytes that the trace of a message can have after `capture`. */
  bytesMaxOf({ source, trace }: Impulse): number {
    return this.#current === undefined || source !== undefined
      ? traceByteCount(trace)
      : traceBytesMax;
  }

  /**
   * The marks that the message got from its plexus or another ganglion; a captured trace context
   * takes precedence. Undefined if there are none.
   */
  marksOf(impulse: Impulse): Marks | undefined {
    const own = this.#current === undefined ? undefined : this.#own.get(impulse);
    const { schemaId } = impulse;
    if (own === undefined && !impulse.hasMarks) {
      return schemaId === undefined ? undefined : idFieldsOf(schemaId);
    }
    const { sentAtMs, call, key, staleAfterMs, version, changeId } = impulse;
    const trace = own ?? impulse.trace;
    return { trace, sentAtMs, call, key, staleAfterMs, version, changeId, schemaId };
  }
}
