import fc from "fast-check";
import { expect, test } from "vitest";
import { hashVectors } from "../../test/support/consensus/hash-vectors.ts";
import { fnv1a, fnv1aOfWord, mix } from "./hash.ts";
import { encodeUtf8 } from "./utf8.ts";

// From draft-eastlake-fnv, "FNV Test Vectors", 32 bits.
test.each([
  ["", 0x811c9dc5],
  ["a", 0xe40c292c],
  ["foobar", 0xbf9cf968],
])("FNV-1a of %o is the published one", (text, hash) => {
  expect(fnv1a(encodeUtf8(text))).toBe(hash);
});

test.each(hashVectors().fnv1a)("golden: FNV-1a of $text", ({ text, hash }) => {
  expect(fnv1a(encodeUtf8(text))).toBe(hash);
});

test.each(hashVectors().mix)("golden: the finalizer of $word", ({ word, hash }) => {
  expect(mix(word)).toBe(hash);
});

test("a hash can continue another one", () => {
  fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (head, tail) => {
      expect(fnv1a(tail, fnv1a(head))).toBe(fnv1a(Uint8Array.of(...head, ...tail)));
    }),
  );
});

test("a word is hashed like its bytes, the most significant first", () => {
  const from = fnv1a(encodeUtf8("a"));
  expect(fnv1aOfWord(0x89abcdef, from)).toBe(fnv1a(Uint8Array.of(0x89, 0xab, 0xcd, 0xef), from));
});

test("hashes are numbers from 0 to 2^32-1, and the finalizer has a different result for each word", () => {
  const words = fc.uniqueArray(fc.nat(2 ** 32 - 1), { minLength: 2, maxLength: 100 });
  fc.assert(
    fc.property(words, fc.uint8Array(), (numbers, bytes) => {
      const hashes = [...numbers.map(mix), fnv1a(bytes)];
      for (const hash of hashes) expect(hash).toBe(hash >>> 0);
      expect(new Set(numbers.map(mix)).size).toBe(numbers.length);
    }),
  );
});
