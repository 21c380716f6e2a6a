/** The JSON Schemas of the gateway's own responses. */
import type { StaleReason } from "../../core/state.ts";

const text = { type: "string" };
const flag = { type: "boolean" };
const time = { type: "string", format: "date-time" };
const texts = { type: "array", items: text };
const staleReasons: readonly StaleReason[] = [
  "closed",
  "connection-lost",
  "silent",
  "delayed",
  "expired",
  "marked",
  "replaced",
  "unreadable",
  "mismatch",
  "missed",
  "restored",
];

function objectOf(required: object, optional: object = {}): object {
  return {
    type: "object",
    required: Object.keys(required),
    properties: { ...required, ...optional },
  };
}

export function referenceTo(name: string): { readonly $ref: string } {
  return { $ref: `#/components/schemas/${name}` };
}

export const receipt: object = objectOf(
  { topic: text, kept: flag, warnings: texts },
  { key: text },
);

/** @param data The schema of the data in a handler's error. */
export function problemOf(data: object): object {
  const reason = { ...text, description: "A code that tells whether a retry is safe" };
  const errors = { type: "array", items: objectOf({ pointer: text, detail: text }) };
  return objectOf(
    { type: text, title: text, status: { type: "integer" }, detail: text, reason },
    { errors, data },
  );
}

export function entryOf(value: object): object {
  const isStale = { ...flag, description: "True if the value may be out of date" };
  // Not an enumeration, because a generated client would refuse a later reason.
  const reason = { ...text, description: `Such as ${staleReasons.join(", ")}` };
  return objectOf(
    { key: text, value, isStale, units: { type: "object", additionalProperties: text } },
    {
      stale: objectOf({ reason, since: time }),
      sender: text,
      senderName: text,
      ageMs: { type: "number" },
      sentAt: time,
    },
  );
}

export function stateOf(entry: object): object {
  return objectOf({
    entries: { type: "array", items: entry },
    isComplete: flag,
    unreadableKeys: texts,
  });
}
