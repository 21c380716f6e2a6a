/** Turns what an impulse has besides its value and id into optional fields, and back. */
import type { ArrivalNotes, Impulse } from "./impulse.ts";
import { encodeFields, type MessageFields } from "./protocol/compact/fields.ts";
import { traceContextOf } from "./trace-context.ts";

/** The last time that a Date can have. */
const dateMsMax = 8.64e15;

/** Undefined for most messages: they have none. */
export function fieldsOf({ trace, sentAtMs, call }: Impulse): Uint8Array | undefined {
  if (trace === undefined && sentAtMs === undefined && call === undefined) return undefined;
  return encodeFields({ ...trace, sentAtMs, call });
}

export function notesOf({ traceparent, tracestate, sentAtMs, call }: MessageFields): ArrivalNotes {
  const isDate = sentAtMs !== undefined && sentAtMs <= dateMsMax;
  return {
    trace: traceContextOf(traceparent, tracestate),
    sentAtMs: isDate ? sentAtMs : undefined,
    call,
  };
}
