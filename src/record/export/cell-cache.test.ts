import { expect, test, vi } from "vitest";
import { CellCache } from "./cell-cache.ts";

const readerOf = (name: string) => ({
  failure: undefined,
  decode: vi.fn((payload: Uint8Array) => [name, payload.join()]),
});

test("a payload is stored when it repeats, and only for its reader", () => {
  const [cache, one, other] = [new CellCache(), readerOf("one"), readerOf("other")];
  for (let round = 0; round < 5; round++)
    expect(cache.cellsOf(one, Uint8Array.of(1, 2))).toEqual(["one", "1,2"]);
  expect(one.decode).toHaveBeenCalledTimes(2);
  expect(cache.cellsOf(other, Uint8Array.of(1, 2))).toEqual(["other", "1,2"]);
});

test("payloads with the same hash keep their own cells", () => {
  const [cache, reader] = [new CellCache(), readerOf("")];
  // Leading zeros do not change the hash.
  for (const bytes of [[7], [7], [0, 7], [7]])
    expect(cache.cellsOf(reader, Uint8Array.from(bytes))).toEqual(["", bytes.join()]);
});
