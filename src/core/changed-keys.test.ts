import { expect, test } from "vitest";
import { ChangedKeys } from "./changed-keys.ts";

test("the keys are unknown at first, after a change of any key, and after too many", () => {
  const changed = new ChangedKeys();
  const takeAfter = (keys) => {
    for (const key of keys) changed.add(key);
    return changed.take();
  };
  expect(takeAfter(["A"])).toBeUndefined();
  expect(takeAfter(["B", "", "B"])).toEqual(new Set(["B", ""]));
  expect(takeAfter(["A", undefined, "B"])).toBeUndefined();
  expect(takeAfter(Array.from({ length: 5_000 }, (_, index) => `${index}`))).toBeUndefined();
  expect(takeAfter([])).toEqual(new Set());
});
