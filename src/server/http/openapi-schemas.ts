/** The JSON Schemas of the gateway's own responses. */

import type { StaleReason } from "../../core/state.ts";
import { flag, text, time } from "../catalog/json-forms.ts";

const units = { type: "object", additionalProperties: text };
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

/** @param variants By the value of the field `propertyName`. */
export function unionOf(
  propertyName: string,
  variants: Readonly<Record<string, { readonly $ref: string }>>,
): object {
  const mapping = Object.fromEntries(
    Object.entries(variants).map(([tag, { $ref }]) => [tag, $ref]),
  );
  const oneOf = [...new Set(Object.values(mapping))].map(($ref) => ({ $ref }));
  return { oneOf, discriminator: { propertyName, mapping } };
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
    { key: text, value, isStale, units },
    {
      stale: objectOf({ reason, since: time }),
      sender: text,
      senderName: text,
      ageMs: { type: "number", format: "double" },
      sentAt: time,
    },
  );
}

export function messageOf(value: object): object {
  return objectOf({ value, units }, { sender: text });
}

/** A server-sent event, with its `data` parsed. */
export function eventOf(name: string, data: object): object {
  return objectOf({ event: { ...text, const: name }, data }, { id: text });
}

const ofPattern = { topic: { ...text, description: "Only in the stream of a pattern" } };

/** The data of the events that have no value, by their names. */
export const notices: Readonly<Record<string, object>> = {
  ready: objectOf({ isComplete: flag }, { warnings: texts }),
  withdrawn: objectOf({ key: text }, ofPattern),
  unreadable: objectOf({}, { key: text, sender: text, ...ofPattern }),
  loss: objectOf(
    { count: { type: "integer", description: "0 if unknown" }, reason: text },
    ofPattern,
  ),
  ping: objectOf({}),
};

/** The data of an event in the stream of a pattern. */
export function withTopic(data: object): object {
  return { allOf: [data, objectOf({}, ofPattern)] };
}

export function stateOf(entry: object): object {
  return objectOf({
    entries: { type: "array", items: entry },
    isComplete: flag,
    unreadableKeys: texts,
  });
}
