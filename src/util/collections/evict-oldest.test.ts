import { expect, test } from "vitest";
import { evictOldest } from "./evict-oldest.ts";

test("the oldest sixteenth goes when there is one too many, and the newest stay", () => {
  const remembered = new Set(Array.from({ length: 32 }, (_, index) => index));
  evictOldest(remembered, 32);
  expect(remembered.size).toBe(32);
  remembered.add(32);
  evictOldest(remembered, 32);
  expect([...remembered]).toEqual(Array.from({ length: 31 }, (_, index) => index + 2));
});
