import { expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { snapshotParts } from "./snapshot-parts.ts";
import { CacheBudget, TopicCache } from "./topic-cache.ts";

const valueOf = (sequence, byteCount = 1) => ({
  sequence,
  payload: new Uint8Array(byteCount),
  fields: new Uint8Array(),
});

const shelfOf = (limits = {}) =>
  new TopicCache("a.json", new CacheBudget({ keysMax: 10, bytesMax: 1_000_000, ...limits }));

const sequencesOf = (parts) => parts.map(({ values }) => values.map(({ sequence }) => sequence));

test("only the last value of a key is told, in the order of their numbers", () => {
  const cache = shelfOf();
  for (const [sequence, key] of ["a", "b", "a"].entries()) cache.keep(key, valueOf(sequence));
  const parts = [...snapshotParts(cache, -1)];
  expect(sequencesOf(parts)).toEqual([[1, 2]]);
  expect(parts[0]).toMatchObject({ after: -1, upTo: 2, isLast: true, alive: undefined });
});

test("after a withdrawal, what is still kept is named", () => {
  const cache = shelfOf();
  for (const [sequence, key] of ["a", "b", "c"].entries()) cache.keep(key, valueOf(sequence));
  expect(cache.withdraw("b", 3)).toBe(1);
  expect([...snapshotParts(cache, 2)]).toMatchObject([
    { values: [], upTo: 3, latest: 3, alive: [0, 2] },
  ]);
  expect([...snapshotParts(cache, 3)]).toMatchObject([{ alive: undefined }]);
});

test("long values come in parts that follow each other", () => {
  const cache = shelfOf();
  for (const sequence of [0, 1, 2]) cache.keep(`${sequence}`, valueOf(sequence, 20_000));
  const parts = [...snapshotParts(cache, -1)];
  expect(parts.map(({ after, upTo, isLast }) => [after, upTo, isLast])).toEqual([
    [-1, 0, false],
    [0, 1, false],
    [1, 2, true],
  ]);
});

test("a full plexus refuses a new key, and keeps what it has", () => {
  const cache = shelfOf({ keysMax: 1 });
  cache.keep("a", valueOf(0));
  expect(() => cache.keep("b", valueOf(1))).toThrow(UsageError);
  expect(() => cache.keep("b", valueOf(1))).toThrow(
    /has a new key, .* 1 values; .* kept\.keysMax$/,
  );
  cache.keep("a", valueOf(2));
  expect(sequencesOf([...snapshotParts(cache, -1)])).toEqual([[2]]);
  cache.withdraw("a", 3);
  cache.keep("b", valueOf(4));
  expect(cache.has("b")).toBe(true);
});

test("a plexus that has no room for the bytes of a value says so", () => {
  const cache = shelfOf({ bytesMax: 1 });
  expect(() => cache.keep("a", valueOf(0))).toThrow(/needs \d+ bytes more, .* kept\.bytesMax$/);
});

test("it remembers the last 1,000 withdrawals", () => {
  const cache = shelfOf({});
  for (let sequence = 0; sequence < 2_002; sequence += 2) {
    cache.keep("a", valueOf(sequence));
    cache.withdraw("a", sequence + 1);
  }
  expect(cache.withdrawals).toHaveLength(1_000);
  expect(cache.withdrawals[0]).toEqual({ withdrawn: 2, change: 3 });
});

test("replaced and withdrawn values free all their bytes", () => {
  const probe = shelfOf();
  probe.keep("a", valueOf(0, 100));
  const cache = shelfOf({ bytesMax: probe.byteCount });
  for (const sequence of [0, 3]) {
    expect(() => cache.keep("a", valueOf(sequence, 101))).toThrow(/bytes/i);
    cache.keep("a", valueOf(sequence, 10));
    cache.keep("a", valueOf(sequence + 1, 100));
    cache.withdraw("a", sequence + 2);
    expect(cache.byteCount).toBe(0);
  }
});
