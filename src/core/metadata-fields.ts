/**
 * Converts the metadata of an impulse (trace, timestamp, call mark, key) to and from optional wire
 * fields.
 */

import { encodeFields, type MessageFields } from "../protocol/compact/fields.ts";
import type { ArrivalMetadata, Impulse } from "./impulse.ts";
import { traceContextOf } from "./trace-context.ts";

/** The largest timestamp that a Date can hold. */
const dateMsMax = 8.64e15;

/** Returns undefined if there is no metadata, as for most messages. */
export function fieldsOf(impulse: Impulse): Uint8Array | undefined {
  const { trace, sentAtMs, call, key, staleAfterMs, version } = impulse;
  if ((trace ?? sentAtMs ?? call ?? key ?? staleAfterMs ?? version) === undefined) return undefined;
  return (
    impulse.encodedFields ?? encodeFields({ ...trace, sentAtMs, call, key, staleAfterMs, version })
  );
}

export function metadataOf({
  traceparent,
  tracestate,
  sentAtMs,
  call,
  key,
  staleAfterMs,
  version,
}: MessageFields): ArrivalMetadata {
  const isDate = sentAtMs !== undefined && sentAtMs <= dateMsMax;
  return {
    trace: traceContextOf(traceparent, tracestate),
    sentAtMs: isDate ? sentAtMs : undefined,
    call,
    key,
    staleAfterMs,
    version,
  };
}
