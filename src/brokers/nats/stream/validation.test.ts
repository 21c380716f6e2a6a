import { expect, test } from "vitest";
import { isConsumerOf, isReplyFrom, mismatchesOf } from "./validation.ts";

const noOptions = {
  bytesMax: undefined,
  ageMsMax: undefined,
  replicas: undefined,
  keeps: undefined,
  whenFull: undefined,
};

// As nats-server 2.9 and 2.15 answer STREAM.INFO.
const config = {
  subjects: ["dev.>"],
  retention: "limits",
  discard: "old",
  max_bytes: -1,
  max_age: 60_000_000_000,
  num_replicas: 1,
  sealed: false,
};

test.each([
  ["a usual one", {}, {}, undefined, undefined],
  ["another limit", {}, { bytesMax: 5 }, undefined, /^its bytesMax \(max_bytes\) is -1, not 5$/],
  ["the same age", {}, { ageMsMax: 60_000 }, undefined, undefined],
  ["a work queue", { retention: "workqueue" }, {}, undefined, undefined],
  ["other retention", { retention: "workqueue" }, { keeps: "interest" }, undefined, /^its keeps/],
  ["no confirmations", { no_ack: true }, {}, undefined, /no_ack/],
  ["sealed", { sealed: true }, {}, undefined, /sealed/],
  ["a mirror", { subjects: undefined, mirror: { name: "A" } }, {}, undefined, /mirror/],
  ["only sources", { subjects: undefined, sources: [{ name: "A" }] }, {}, undefined, undefined],
  ["sources, here a prefix", { sources: [{ name: "A" }] }, {}, "plant7.>", undefined],
  ["the prefix", { subjects: ["plant7.>"] }, {}, "plant7.>", undefined],
  ["another prefix", {}, {}, "plant7.>", /does not capture plant7\.>, but dev\.>/],
  ["made by plexo", { description: "made by plexo" }, {}, "plant7.>", undefined],
] as const)("whether a stream fits: %s", (_, changes, options, all, misfit) => {
  const found = { ...config, ...changes } as unknown as Parameters<typeof mismatchesOf>[0];
  const misfits = mismatchesOf(found, { ...noOptions, ...options }, all);
  expect(misfits).toEqual(misfit === undefined ? [] : [expect.stringMatching(misfit)]);
});

// As nats-server 2.9 and 2.15 answer CONSUMER.INFO.
test.each([
  [true, "dev.a", { filter_subject: "dev.a" }],
  [false, "plant7.dev.a", { filter_subject: "plant8.dev.a" }],
  [false, "plant7.dev.a", { filter_subject: "dev.a" }],
  [true, "dev.a", { filter_subjects: ["dev.a"] }],
  [false, "dev.a", { filter_subjects: ["dev.a", "dev.b"] }],
  [true, "*.a", {}],
  [true, "*.a", { filter_subject: "*.a" }],
  [true, "*.a", { filter_subject: ">" }],
  [false, "plant7.>", { filter_subject: ">" }],
  [false, "dev.a", {}],
])("%s: a consumer brings %s with %j", (isMeant, subject, found) => {
  expect(isConsumerOf(found, subject)).toBe(isMeant);
});

// As nats-server 2.9 and 2.15 answer a message.
test.each([
  [true, undefined, { stream: "S", seq: 1 }],
  [true, "leaf", { stream: "S", domain: "leaf", seq: 1 }],
  [false, "leaf", { stream: "S", domain: "hub", seq: 1 }],
  [false, "leaf", { stream: "S", seq: 1 }],
  [false, undefined, { stream: "ARCHIVE", seq: 1 }],
  [true, "leaf", { error: { code: 503 }, stream: "S", seq: 0 }],
  [false, "leaf", { error: { code: 503 }, stream: "ARCHIVE", seq: 0 }],
  [true, undefined, { error: { code: 503 } }],
])("%s: the stream S of the domain %s gives the answer %j", (isMeant, domain, answer) => {
  expect(isReplyFrom({ name: "S", domain }, answer)).toBe(isMeant);
});
