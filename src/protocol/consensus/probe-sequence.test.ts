import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { hashVectors } from "../../../test/support/consensus/hash-vectors.ts";
import { AddressSpace } from "./address-space.ts";
import { chooseAddress, probe, probeIndexOf, probesRanked } from "./probe-sequence.ts";

const vectors = hashVectors().probe;

test.each(vectors)("golden: probe $index of $typeName among $size", (vector) => {
  const { typeName, index, size, offset } = vector;
  expect(probe(typeName, index, size)).toBe(offset);
});

const typeNames = fc.string({ minLength: 1, unit: "grapheme" });
const sizes = fc.integer({ min: 6, max: 32 }).map((bits) => 2 ** bits);

test("a probe is an address of the network, and always the same", () => {
  fc.assert(
    fc.property(typeNames, fc.nat(2 ** 32 - 1), sizes, (typeName, index, size) => {
      const offset = probe(typeName, index, size);
      expect(offset).toBe(probe(typeName, index, size));
      expect(Number.isInteger(offset) && offset >= 0 && offset < size).toBe(true);
    }),
  );
});

describe("the probe index of an address", () => {
  test("is that of the first probe that finds it", () => {
    fc.assert(
      fc.property(typeNames, fc.nat(probesRanked - 1), sizes, (typeName, index, size) => {
        const offset = probe(typeName, index, size);
        const found = probeIndexOf(typeName, offset, size);
        expect(found).toBeLessThanOrEqual(index);
        expect(probe(typeName, found, size)).toBe(offset);
        for (let earlier = 0; earlier < found; earlier += 1) {
          expect(probe(typeName, earlier, size)).not.toBe(offset);
        }
      }),
    );
  });

  test("is infinite for all but the first 64 probes", () => {
    const size = 2 ** 32;
    expect(probeIndexOf("a", probe("a", 63, size), size)).toBe(63);
    expect(probeIndexOf("a", probe("a", 64, size), size)).toBe(Number.POSITIVE_INFINITY);
  });
});

test("of 2,000 types in a default network, only a few prefer the same address", () => {
  // By chance some 31 pairs of 2,000 meet among 65,536.
  const offsets = Array.from({ length: 2_000 }, (_, index) =>
    probe(`dev.plexo.test.Type${index}.json`, 0, 65_536),
  );
  expect(new Set(offsets).size).toBeGreaterThan(1_940);
});

const space = new AddressSpace("239.255.0.0/16");
const small = new AddressSpace("239.255.0.0/26");
const type = "dev.Tea";

describe("R7: an address for a type that has none", () => {
  test("R7: the first probe that is free", () => {
    const [first, second] = [probe(type, 0, space.size), probe(type, 1, space.size)];
    expect(chooseAddress(type, space, () => true)).toBe(first);
    expect(chooseAddress(type, space, (address) => address !== first)).toBe(second);
  });

  test("R7: if no probe is free, the next free one after the first probe, round and round", () => {
    for (let address = 32; address < small.size; address += 1) {
      expect(chooseAddress(type, small, (asked) => asked === address)).toBe(address);
    }
  });

  test("R11: no address, if none is free", () => {
    expect(chooseAddress(type, space, () => false)).toBeUndefined();
  });
});
