import { expect, test } from "vitest";
import { SortedEntries } from "./sorted-entries.ts";

const keyOf = (number) => `${(number * 7_919) % 1_009}`;

test("a list agrees with a Map while it grows, changes and shrinks, and its earlier versions stay", () => {
  let list = SortedEntries.of([]);
  const model = new Map<string, object>();
  const versions = [];
  for (let step = 0; step < 3 * 1_009; step++) {
    const key = keyOf(step);
    const entry = step < 2 * 1_009 ? { key, step } : undefined;
    expect(list.get(key)).toBe(model.get(key));
    list = list.with(key, entry);
    if (entry) model.set(key, entry);
    else model.delete(key);
    if (step % 97 === 0) versions.push([list, [...model.keys()].sort().map((k) => model.get(k))]);
  }
  expect(list.all).toEqual([]);
  for (const [version, entries] of versions) expect(version.all).toEqual(entries);
});

test("a list stays the same object unless an entry changes", () => {
  const entry = { key: "" };
  const list = SortedEntries.of([entry]);
  expect(list.with("", entry)).toBe(list);
  expect(list.with("other", undefined)).toBe(list);
  expect(list.all).toBe(list.all);
});
