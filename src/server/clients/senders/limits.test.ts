import { expect, test } from "vitest";
import { AbsentSenders, Sleepers } from "./limits.ts";

test("the oldest absent senders make room, by number and by size", () => {
  const absent = new AbsentSenders<string>(2);
  expect(["a", "b", "c"].flatMap((sender) => absent.add(sender, 1))).toEqual(["a"]);
  expect(absent.add("d", 64 * 2 ** 20)).toEqual(["b", "c"]);
});

test("a full table refuses only new sleepers and large values", () => {
  const sleepers = new Sleepers<number>();
  for (let sender = 0; sender < 10_000; sender++) sleepers.reserve(sender, 100);
  sleepers.reserve(0, 64 * 2 ** 20 + 8_192);
  expect(() => sleepers.reserve(10_000, 100)).toThrow("10000 other clients");
  expect(() => sleepers.reserve(1, 8_193)).toThrow("64 MiB");
  sleepers.reserve(1, 8_192);
  sleepers.delete(0);
  sleepers.reserve(10_000, 2 ** 20);
});
