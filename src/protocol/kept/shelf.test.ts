import { expect, test } from "vitest";
import { UsageError } from "../../errors.ts";
import { Shelf, ShelfSpace } from "./shelf.ts";

const valueOf = (sequence, byteCount = 1) => ({
  sequence,
  payload: new Uint8Array(byteCount),
  fields: new Uint8Array(),
});

const shelfOf = (limits = {}) =>
  new Shelf("a.json", new ShelfSpace({ keysMax: 10, bytesMax: 1_000_000, ...limits }));

const sequencesOf = (parts) => parts.map(({ values }) => values.map(({ sequence }) => sequence));

test("only the last value of a key is told, in the order of their numbers", () => {
  const shelf = shelfOf();
  for (const [sequence, key] of ["a", "b", "a"].entries()) shelf.keep(key, valueOf(sequence));
  const parts = [...shelf.since(-1)];
  expect(sequencesOf(parts)).toEqual([[1, 2]]);
  expect(parts[0]).toMatchObject({ after: -1, upTo: 2, isLast: true, alive: undefined });
});

test("after a withdrawal, what is still kept is named", () => {
  const shelf = shelfOf();
  for (const [sequence, key] of ["a", "b", "c"].entries()) shelf.keep(key, valueOf(sequence));
  expect(shelf.withdraw("b", 3)).toBe(1);
  expect([...shelf.since(2)]).toMatchObject([{ values: [], upTo: 3, latest: 3, alive: [0, 2] }]);
  expect([...shelf.since(3)]).toMatchObject([{ alive: undefined }]);
});

test("long values come in parts that follow each other", () => {
  const shelf = shelfOf();
  for (const sequence of [0, 1, 2]) shelf.keep(`${sequence}`, valueOf(sequence, 20_000));
  const parts = [...shelf.since(-1)];
  expect(parts.map(({ after, upTo, isLast }) => [after, upTo, isLast])).toEqual([
    [-1, 0, false],
    [0, 1, false],
    [1, 2, true],
  ]);
});

test("a full plexus refuses a new key, and keeps what it has", () => {
  const shelf = shelfOf({ keysMax: 1 });
  shelf.keep("a", valueOf(0));
  expect(() => shelf.keep("b", valueOf(1))).toThrow(UsageError);
  expect(() => shelf.keep("b", valueOf(1))).toThrow(
    /has a new key, .* 1 values; .* kept\.keysMax$/,
  );
  shelf.keep("a", valueOf(2));
  expect(sequencesOf([...shelf.since(-1)])).toEqual([[2]]);
  shelf.withdraw("a", 3);
  shelf.keep("b", valueOf(4));
  expect(shelf.has("b")).toBe(true);
});

test("a plexus that has no room for the bytes of a value says so", () => {
  const shelf = shelfOf({ bytesMax: 1 });
  expect(() => shelf.keep("a", valueOf(0))).toThrow(/needs \d+ bytes more, .* kept\.bytesMax$/);
});

test("it remembers the last 1,000 withdrawals", () => {
  const shelf = shelfOf({});
  for (let sequence = 0; sequence < 2_002; sequence += 2) {
    shelf.keep("a", valueOf(sequence));
    shelf.withdraw("a", sequence + 1);
  }
  expect(shelf.withdrawals).toHaveLength(1_000);
  expect(shelf.withdrawals[0]).toEqual({ withdrawn: 2, change: 3 });
});
