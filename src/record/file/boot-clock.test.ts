import { expect, test } from "vitest";
import { correctedChunk, correctedIndex } from "./boot-clock.ts";

const step = { isSet: true, startMs: 0, partCount: 0, timeMs: 100_000, stepMs: 60_000 };
const about = { timeMs: 5_000, topic: "a.B.json", sender: "a" };
const status = { kind: "status", ...about, key: "A", status: "silent", sinceMs: 4_000 };
const message = { kind: "message", ...about, payload: Uint8Array.of(1), sequence: 7 };
const loss = { kind: "loss", ...about, count: 2, reason: "gap", sequences: [5, 6] };

test.each([
  ["the time since which a value is stale moves", status, { sinceMs: 64_000 }],
  ["the time of a restored value stays", { ...status, status: "restored" }, {}],
  ["a fresh value gets no such time", { ...status, status: "fresh", sinceMs: undefined }, {}],
  ["the period of a loss moves", { ...loss, periodMs: [1, 2] }, { periodMs: [60_001, 60_002] }],
  ["a loss without a period gets none", loss, {}],
  [
    "a stream's equally wrong time moves",
    { ...message, storedAtMs: 4_990 },
    { storedAtMs: 64_990 },
  ],
  ["a stream's right time stays", { ...message, storedAtMs: 64_990 }, {}],
  ["a server's stamp moves", { ...message, sentAtMs: 5_000 }, { sentAtMs: 65_000 }],
  [
    "its stamp of a late message moves",
    { ...message, sentAtMs: 2_000, ageMs: 3_000 },
    { sentAtMs: 62_000 },
  ],
  ["a snapshot's stamp stays", { ...message, role: "snapshot", sentAtMs: 5_000 }, {}],
  ["the sender's time and the age stay", { ...message, sentAtMs: 63_000, ageMs: 2_000 }, {}],
  [
    "no time passes the step",
    { ...status, timeMs: 40_002, sinceMs: 40_001 },
    { timeMs: 100_000, sinceMs: 100_000 },
  ],
])("when an event is corrected, %s", (_, event, changes) => {
  const { events, repeated } = correctedChunk(
    { events: [event], repeated: new Set([event]) },
    step,
    true,
  );
  expect(events).toStrictEqual([{ ...event, timeMs: 65_000, ...changes }]);
  expect(repeated.has(events[0])).toBe(true);
});

test("a chunk after the step loses only the report of that step", () => {
  const first = { ...status, timeMs: step.timeMs };
  const later = { ...message, timeMs: 200_000, clockStepMs: 9_000 };
  const events = [{ ...first, clockStepMs: step.stepMs, bootRun: step }, later];
  expect(correctedChunk({ events, repeated: new Set() }, step).events).toStrictEqual([
    first,
    later,
  ]);
});

test("an index moves both times of the earlier chunks, and loses their checkpoints", () => {
  const after = { offset: 30, firstMs: 100_000, lastMs: 101_000 };
  const chunks = [{ offset: 10, firstMs: 1_000, lastMs: 2_000 }, after];
  expect(correctedIndex({ chunks, checkpoints: [{ offset: 20 }, { offset: 40 }] }, step)).toEqual({
    chunks: [{ offset: 10, firstMs: 61_000, lastMs: 62_000, isBehind: true }, after],
    checkpoints: [{ offset: 40 }],
  });
});
