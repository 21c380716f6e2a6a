import { expect, test } from "vitest";
import { Overdraft } from "./overdraft.ts";

const bytesMax = 16 * 1024 * 1024;

test("a batch takes room until its last message is confirmed", () => {
  const overdraft = new Overdraft();
  overdraft.add(10, 100);
  overdraft.add(20, 5);
  const usedBytes = [9, 10, 20].map((count) => {
    overdraft.confirm(count);
    return bytesMax - overdraft.roomBytes(0);
  });
  expect(usedBytes).toEqual([105, 5, 0]);
});

test("a peer that confirms without reading gets no room", () => {
  const overdraft = new Overdraft();
  overdraft.add(1, bytesMax);
  overdraft.confirm(1);
  expect(overdraft.roomBytes(bytesMax)).toBe(0);
});
