/** TraceContext: the trace a message belongs to (W3C Trace Context). */

/** The two W3C Trace Context headers, in the form that OpenTelemetry injects into a carrier. */
export interface TraceContext {
  /** `00-<trace id>-<parent id>-<flags>`, in hexadecimal. */
  readonly traceparent: string;
  /** Vendor-specific additions. */
  readonly tracestate?: string | undefined;
}

// W3C Trace Context, "traceparent Header Field Values": lower case; all-zero ids and version ff are
// invalid. Version 00 has exactly 55 characters; only later versions may have more fields.
const form =
  /^(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(?:-[!-~]*)?$/;
// Both must fit into `compactHeadBytesMax`, or the peer closes the connection.
const parentLengthMax = 1_024;
const stateLengthMax = 8_192;

/**
 * Returns the trace context, or undefined if `traceparent` is invalid. An invalid `tracestate` is
 * omitted. Both arguments are `unknown`, because application code supplies them.
 */
export function traceContextOf(
  traceparent: unknown,
  tracestate?: unknown,
): TraceContext | undefined {
  if (!isTextUpTo(parentLengthMax, traceparent) || !form.test(traceparent)) return undefined;
  // A line feed in `tracestate` would inject another header.
  const isState = isTextUpTo(stateLengthMax, tracestate) && /^[\t -~]+$/.test(tracestate);
  return isState ? { traceparent, tracestate } : { traceparent };
}

function isTextUpTo(lengthMax: number, value: unknown): value is string {
  return typeof value === "string" && value.length <= lengthMax;
}

/**
 * Calls the application's function `current`, and validates the trace context that it returns.
 * @param failed Called if `current` throws.
 */
export function currentTrace(
  current: () => Partial<TraceContext> | undefined,
  failed: (cause: unknown) => void,
): TraceContext | undefined {
  try {
    const { traceparent, tracestate } = current() ?? {};
    return traceContextOf(traceparent, tracestate);
  } catch (cause) {
    failed(cause);
    return undefined;
  }
}
