import { expect, test } from "vitest";
import { SharedReaders } from "./shared-readers.ts";

const started = [];

class FakeReader {
  isOpen = true;
  constructor(_bucket, _topic, _content, owner) {
    started.push(Object.assign(this, owner));
  }
  deliver(...sequences) {
    for (const sequence of sequences) if (this.isOpen) this.entry("A", { sequence });
  }
  close() {
    this.isOpen = false;
  }
}

test.each([
  ["ahead", [1], [1, 2, 3]],
  ["level", [1, 2], [1, 2]],
  ["behind", [1, 2, 3], [1]],
])("a late user whose reader is %s gets each entry once", async (_, ...existing) => {
  started.length = 0;
  const readers = new SharedReaders({ isUsable: true }, FakeReader);
  const seen = [[], []];
  for (const [index, got] of seen.entries()) {
    readers.join("a", { entry: (_key, { sequence }) => got.push(sequence), caughtUp() {} });
    await Promise.resolve();
    started[index].deliver(...existing[index]);
    started[index].caughtUp();
  }
  const all = [1, 2, 3, 4];
  for (const index of [1, 0]) started[index].deliver(...all.slice(existing[index].length));
  expect(seen).toEqual([all, all]);
  expect(started.map(({ isOpen }) => isOpen)).toEqual([true, false]);
});
