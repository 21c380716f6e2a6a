/**
 * The conformance suite for codecs, as a list of cases for any test runner:
 *
 *     for (const { name, run } of codecCases) test(name, () => run(subject));
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Codec } from "../codec/codec.ts";
import { checkTopicPart } from "../core/topic.ts";
import { CodecError } from "../util/errors.ts";
import { Random } from "./random.ts";

/** A codec to test, with its sample values and bytes. */
export interface CodecSubject<T> {
  readonly codec: Codec<T>;
  /** Values that must survive encoding and decoding: one of every kind that could go wrong. */
  readonly samples: readonly [T, T, ...T[]];
  /**
   * Generates another such value. `random` returns numbers from 0 to below 1. The same numbers must
   * give the same value.
   */
  readonly generate: (random: () => number) => T;
  /** Values that encode must refuse, of any type. */
  readonly invalidValues: readonly [unknown, ...unknown[]];
  /**
   * Bytes that decode must refuse. Omit it only if any bytes are a valid value; the suite then
   * proves that.
   */
  readonly invalidBytes?: readonly [Uint8Array, ...Uint8Array[]];
  /** Bytes from another implementation, with the value they stand for. */
  readonly golden: readonly [GoldenBytes<T>, ...GoldenBytes<T>[]];
  /**
   * True if encode may write equal values as different bytes. They must still decode to equal
   * values.
   */
  readonly bytesVary?: boolean;
  /** Returns whether two values are equivalent for a receiver. Default: deep strict equality. */
  readonly same?: (left: T, right: T) => boolean;
  /**
   * The number of generated values for each rule. The suite also tries twice as many random
   * payloads, and up to five times as many truncations. Default: 100.
   */
  readonly tries?: number;
}

/** Bytes with a known meaning. */
export interface GoldenBytes<T> {
  /** Names these bytes in failure messages. */
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly value: T;
  /** True if encode must produce exactly these bytes. */
  readonly canonical: boolean;
}

/** A rule that every codec must follow. */
export interface CodecCase {
  /** A sentence about codecs, for the title of a test. */
  readonly name: string;
  /** Throws an AssertionError if the codec breaks the rule. */
  run<T>(subject: CodecSubject<T>): void;
}

/** Fixed, so that failures can be repeated. */
const seed = 0x9e3779b9;
const triesByDefault = 100;
const mutantsPerTry = 2;
const cutsPerTry = 5;

/** All rules. Each takes at most a second. */
export const codecCases: readonly CodecCase[] = [
  {
    name: "the name can be part of a topic",
    run({ codec }) {
      checkTopicPart(codec.name, "codec name");
    },
  },
  {
    name: "a value is the same after encoding and decoding",
    run(subject) {
      for (const value of valuesOf(subject)) {
        assertSame(subject, subject.codec.decode(subject.codec.encode(value)), value);
      }
    },
  },
  {
    name: "equal values give equal bytes",
    run(subject) {
      for (const value of valuesOf(subject)) {
        assertAlike(subject, subject.codec.encode(value), subject.codec.encode(value));
      }
    },
  },
  {
    name: "encode does not change its value",
    run(subject) {
      // Equal random numbers give equal values, and these were never encoded.
      const copies = generatedFrom(subject);
      for (const value of generatedFrom(subject)) {
        subject.codec.encode(value);
        const { value: copy } = copies.next();
        // "as": there are as many copies as values.
        assertSame(subject, value, copy as typeof value);
      }
    },
  },
  {
    name: "overwriting encoded bytes does not change those of other values",
    run(subject) {
      for (const value of valuesOf(subject)) {
        const first = subject.codec.encode(value);
        const expected = Uint8Array.from(first);
        subject.codec.encode(value).fill(0xff);
        assertEqualBytes(first, expected);
        assertAlike(subject, subject.codec.encode(value), expected);
      }
    },
  },
  {
    name: "overwriting the bytes does not change a value decoded from them",
    run(subject) {
      for (const value of valuesOf(subject)) {
        const bytes = Uint8Array.from(subject.codec.encode(value));
        const decoded = subject.codec.decode(bytes);
        bytes.fill(0xff);
        assertSame(subject, decoded, value);
      }
    },
  },
  {
    name: "decode reads only its view of a larger buffer, and changes nothing in it",
    run(subject) {
      for (const value of valuesOf(subject)) {
        const bytes = subject.codec.encode(value);
        const buffer = new Uint8Array(bytes.length + 24).fill(0x5b);
        buffer.set(bytes, 13);
        const before = Uint8Array.from(buffer);
        assertSame(subject, subject.codec.decode(buffer.subarray(13, 13 + bytes.length)), value);
        assertEqualBytes(buffer, before);
      }
    },
  },
  {
    name: "a value that does not fit is refused with a CodecError",
    run({ codec, invalidValues }) {
      for (const [index, value] of invalidValues.entries()) {
        // "as": the types forbid such values, but a program without types may give them.
        assertCodecError(() => codec.encode(value as never), `invalid value ${index}`);
      }
    },
  },
  {
    name: "bytes that do not fit are refused with a CodecError",
    run({ codec, invalidBytes, tries }) {
      if (invalidBytes === undefined) {
        for (const bytes of noise(tries)) codec.decode(bytes);
      } else {
        for (const bytes of invalidBytes) assertCodecError(() => codec.decode(bytes), show(bytes));
      }
    },
  },
  {
    name: "a message cut short gives a CodecError or a value that could be sent",
    run(subject) {
      for (const value of subject.samples) {
        const bytes = subject.codec.encode(value);
        const lengths = Math.min(bytes.length, cutsPerTry * (subject.tries ?? triesByDefault));
        for (let length = 0; length < lengths; length += 1) {
          assertDecodesOrRefuses(subject.codec, bytes.slice(0, length));
        }
      }
    },
  },
  {
    name: "a message with flipped bits gives a CodecError or a value that could be sent",
    run(subject) {
      const random = new Random(seed);
      for (const value of subject.samples) {
        const bytes = subject.codec.encode(value);
        if (bytes.length === 0) continue;
        for (let count = 0; count < mutantCount(subject.tries); count += 1) {
          const mutant = Uint8Array.from(bytes);
          for (let flips = 1 + random.below(3); flips > 0; flips -= 1) {
            const index = random.below(mutant.length);
            mutant[index] = (mutant[index] ?? 0) ^ (1 << random.below(8));
          }
          assertDecodesOrRefuses(subject.codec, mutant);
        }
      }
    },
  },
  {
    name: "random bytes give a CodecError or a value that could be sent",
    run({ codec, tries }) {
      for (const bytes of noise(tries)) assertDecodesOrRefuses(codec, bytes);
    },
  },
  {
    name: "malicious bytes give a CodecError or a value",
    run({ codec }) {
      for (const bytes of hostileBytes()) valueOrRefusal(codec, bytes);
    },
  },
  {
    name: "bytes of another implementation are read, and canonical ones are written identically",
    run(subject) {
      for (const { name, bytes, value, canonical } of subject.golden) {
        assertSame(subject, subject.codec.decode(bytes), value, name);
        if (canonical) assertEqualBytes(subject.codec.encode(value), bytes, name);
      }
    },
  },
];

function* valuesOf<T>(subject: CodecSubject<T>): Generator<T> {
  yield* subject.samples;
  yield* generatedFrom(subject);
}

function* generatedFrom<T>({
  generate,
  tries = triesByDefault,
}: CodecSubject<T>): Generator<T, void> {
  const random = new Random(seed);
  for (let count = 0; count < tries; count += 1) yield generate(() => random.fraction());
}

function mutantCount(tries = triesByDefault): number {
  return mutantsPerTry * tries;
}

function* noise(tries?: number): Generator<Uint8Array> {
  const random = new Random(seed);
  for (let count = 0; count < mutantCount(tries); count += 1) {
    yield random.bytes(random.below(64));
  }
}

/**
 * Inputs that often crash decoders: deep nesting, huge claimed sizes, endless and empty values, in
 * several formats.
 */
function* hostileBytes(): Generator<Uint8Array> {
  const depth = 100_000;
  const utf8 = new TextEncoder();
  for (const text of [
    "[".repeat(depth),
    "[".repeat(depth) + "]".repeat(depth),
    '{"a":'.repeat(depth),
    `${'{"a":'.repeat(depth)}0${"}".repeat(depth)}`,
    '{"__proto__":{"polluted":true}}',
    `"${"\\u".repeat(depth)}`,
    "9".repeat(depth),
    `1e${"9".repeat(depth)}`,
  ]) {
    yield utf8.encode(text);
  }
  // 0x81 and 0x91 open an array with one element in CBOR and MessagePack, 0x0b a group in protobuf.
  for (const byte of [0x00, 0x01, 0x0b, 0x7f, 0x80, 0x81, 0x91, 0xff]) {
    yield new Uint8Array(depth).fill(byte);
  }
  // Claimed sizes beyond 2^31 in CBOR (array, bytes), MessagePack (array, bytes), protobuf and Cap'n
  // Proto (segments, words, a pointer), without content.
  yield Uint8Array.of(0x9b, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff);
  yield Uint8Array.of(0x5b, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff);
  yield Uint8Array.of(0xdd, 0xff, 0xff, 0xff, 0xff);
  yield Uint8Array.of(0xc6, 0xff, 0xff, 0xff, 0xff);
  yield Uint8Array.of(0x0a, 0xff, 0xff, 0xff, 0xff, 0x0f);
  yield Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0);
  yield Uint8Array.of(0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff);
  yield Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff);
}

function assertSame<T>(subject: CodecSubject<T>, actual: T, expected: T, name?: string): void {
  const same = subject.same ?? isDeepStrictEqual;
  if (same(actual, expected)) return;
  throw new assert.AssertionError({
    message: `${name ?? subject.codec.name}: not the expected value`,
    actual,
    expected,
  });
}

/** Asserts that two encodings of one value are equal or, if the bytes vary, decode to equal values. */
function assertAlike<T>(subject: CodecSubject<T>, actual: Uint8Array, expected: Uint8Array): void {
  const { bytesVary = false, codec } = subject;
  if (bytesVary) assertSame(subject, codec.decode(actual), codec.decode(expected));
  else assertEqualBytes(actual, expected);
}

function assertEqualBytes(actual: Uint8Array, expected: Uint8Array, name = "bytes"): void {
  const isSame =
    actual.length === expected.length && actual.every((byte, index) => byte === expected[index]);
  // Checked first, because formatting the bytes of every message takes longer than comparing them.
  if (isSame) return;
  assert.fail(`${name}: ${show(actual)} where ${show(expected)} should be`);
}

function assertCodecError(act: () => unknown, what: string): void {
  assert.throws(act, CodecError, `${what} was not refused with a CodecError`);
}

/** Asserts that `decode` refuses the bytes, or returns a value that `encode` accepts. */
function assertDecodesOrRefuses<T>(codec: Codec<T>, bytes: Uint8Array): void {
  const outcome = valueOrRefusal(codec, bytes);
  if (outcome !== undefined) codec.encode(outcome.value);
}

/** The decoded value; undefined if `decode` refused `bytes` with a CodecError. Other errors are thrown. */
function valueOrRefusal<T>(codec: Codec<T>, bytes: Uint8Array): { readonly value: T } | undefined {
  try {
    return { value: codec.decode(bytes) };
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw new assert.AssertionError({
      message: `decode threw ${String(error)}, not a CodecError, for ${show(bytes)}`,
    });
  }
}

function show(bytes: Uint8Array): string {
  const shown = Array.from(bytes.subarray(0, 64), (byte) => byte.toString(16).padStart(2, "0"));
  return `${bytes.length} bytes ${shown.join("")}${bytes.length > 64 ? "…" : ""}`;
}
