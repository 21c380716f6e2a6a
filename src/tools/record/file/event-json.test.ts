import { expect, test } from "vitest";
import { storedPartOf } from "./event-json.ts";

test("the optional members of a status are not stored", () => {
  const about = { topic: "a.B.json", key: "A", sender: "a" };
  const status = { kind: "status", timeMs: 2, ...about, status: "closed", sinceMs: 1 };
  const live = { ...status, sequence: 3, senderName: "hall", isSuperseded: true };
  expect(JSON.stringify(storedPartOf(live))).toBe(JSON.stringify(status));
});
