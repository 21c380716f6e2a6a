import { expect, test } from "vitest";
import { eventOfJson, jsonOfEvent, storedPartOf } from "./event-json.ts";

test("the optional members of a status are not stored", () => {
  const about = { topic: "a.B.json", key: "A", sender: "a" };
  const status = { kind: "status", timeMs: 2, ...about, status: "closed", sinceMs: 1 };
  const live = { ...status, sequence: 3, senderName: "hall", isSuperseded: true };
  expect(JSON.stringify(storedPartOf(live))).toBe(JSON.stringify(status));
});

const origin = { topic: "a.B.json", sender: "a" };

test.each([
  {
    kind: "message",
    ...origin,
    payload: Uint8Array.of(0, 255),
    sequence: 3,
    key: "A",
    sentAtMs: 1,
    role: "snapshot",
  },
  { kind: "status", ...origin, key: "A", status: "silent", sinceMs: 1, olderThan: "" },
  { kind: "status", ...origin, key: "A", status: "withdrawn", isSuperseded: true },
  {
    kind: "program",
    id: "a",
    name: "hall",
    host: "pi",
    status: "joined",
    isOwnClient: true,
    sleeps: true,
  },
  {
    kind: "type",
    ...origin,
    schema: { notation: "protobuf", text: "message B {}", typeName: "B", descriptorSet: "AA==" },
    kept: { keyField: "tank", staleAfterMs: 5, keyCount: 6 },
    answerTopic: "a.C.json",
  },
  { kind: "type", ...origin, hasSeveralSchemas: true },
  { kind: "loss", ...origin, count: 2, reason: "gap", sequences: [5, 6], periodMs: [0.5, 1] },
])("every stored field of a $kind returns from JSON (%#)", (fields) => {
  const event = { ...fields, timeMs: 2 };
  const text = JSON.stringify(jsonOfEvent(storedPartOf(event)));
  expect(eventOfJson(JSON.parse(text), 2)).toEqual(event);
});
