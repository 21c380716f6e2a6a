/**
 * Adds the trace context and a timestamp to outgoing messages, if the plexus's options ask for
 * them.
 */
import type { Impulse } from "../core/impulse.ts";
import { failureIncident } from "../core/incident.ts";
import { currentTrace, type TraceContext } from "../core/trace-context.ts";
import type { CallHost } from "./calls/call-host.ts";

/** Each option adds some bytes and time to the messages of this plexus only. */
export interface StamperOptions {
  /**
   * Called for each message that is transmitted on this plexus. Returns the message's trace
   * context and baggage, which receivers find in `impulse.trace`. Invalid parts are omitted.
   */
  readonly traceContext?: (() => Partial<TraceContext> | undefined) | undefined;
  /** Adds the send time to each message; receivers find it in `impulse.sentAt`. Default: false. */
  readonly timestamps?: boolean | undefined;
}

export class Stamper {
  readonly options: StamperOptions;
  readonly #failed: (what: string, cause: unknown) => void;

  constructor(options: StamperOptions, host: Pick<CallHost, "plexus" | "report">) {
    this.options = options;
    this.#failed = (what, cause) => {
      const incident = failureIncident("transmit-failed", what, cause);
      host.report({ ganglion: host.plexus.name, ...incident });
    };
  }

  /** Call this during `transmit`, while `traceContext` still returns the caller's trace. */
  stamp(impulse: Impulse, call?: Uint8Array): void {
    const { traceContext, timestamps } = this.options;
    impulse.mark({
      trace: traceContext && currentTrace(traceContext, this.#failed),
      // A server passes on the key, the age limit and the time that its writer has given.
      key: impulse.key,
      staleAfterMs: impulse.staleAfterMs,
      sentAtMs: impulse.sentAtMs ?? (timestamps ? Date.now() : undefined),
      call,
    });
  }
}
