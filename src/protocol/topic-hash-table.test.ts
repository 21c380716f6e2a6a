import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Chunk } from "./chunk.ts";
import { Span } from "./span.ts";
import { TopicHashTable } from "./topic-hash-table.ts";

const topics = fc.uint8Array({ maxLength: 20 });

/** `topic` somewhere in a chunk, which itself is somewhere in a buffer. */
function placed(topic: Uint8Array, at = 0): Span {
  const buffer = new Uint8Array(topic.length + 2 * at).fill(0xee);
  buffer.set(topic, 2 * at);
  const span = new Span();
  span.move(new Chunk(buffer.subarray(at)), at, at + topic.length);
  return span;
}

/**
 * Topics of one hash. What a change of the highest bit of a word does to the hash, a change of the next
 * word undoes: with each pair of words there are twice as many.
 */
function topicsOfOneHash(pairCount: number): Uint8Array[] {
  return Array.from({ length: 2 ** pairCount }, (_, choice) => {
    const topic = new Uint8Array(8 * pairCount);
    for (let pair = 0; pair < pairCount; pair++) {
      if ((choice & (1 << pair)) !== 0) topic.set([0x80, 0, 0, 0, 0x80, 1, 0, 0], 8 * pair);
    }
    return topic;
  });
}

describe("TopicNumbers", () => {
  test("finds each of many topics, at any position in a chunk", () => {
    const different = fc.uniqueArray(topics, { maxLength: 300, selector: String });
    fc.assert(
      fc.property(different, fc.nat(9), (all, at) => {
        const numbers = new TopicHashTable();
        for (const [index, topic] of all.entries()) {
          expect(numbers.find(placed(topic, at))).toBeUndefined();
          expect(numbers.add(placed(topic, 1))).toBe(index);
        }
        for (const [index, topic] of all.entries()) {
          expect(numbers.find(placed(topic, at))).toBe(index);
        }
      }),
    );
  });

  test("distinguishes topics that differ in a single byte or in length", () => {
    fc.assert(
      fc.property(topics, fc.nat(), fc.integer({ min: 1, max: 255 }), (topic, place, change) => {
        const numbers = new TopicHashTable();
        numbers.add(placed(topic));
        const others = [Uint8Array.of(...topic, change)];
        if (topic.length > 0) {
          others.push(topic.subarray(1));
          const changedAt = place % topic.length;
          others.push(topic.map((byte, index) => (index === changedAt ? byte ^ change : byte)));
        }
        for (const other of others) {
          expect(numbers.isLast(placed(other, 1))).toBe(false);
          expect(numbers.find(placed(other, 1))).toBeUndefined();
        }
      }),
    );
  });

  test("remembers the topic that was found or added last", () => {
    const [ale, beer] = [Uint8Array.of(1, 2, 3), Uint8Array.of(4, 5, 6, 7, 8)];
    const numbers = new TopicHashTable();
    expect(numbers.isLast(placed(ale))).toBe(false);
    numbers.add(placed(ale));
    numbers.add(placed(beer));
    expect(numbers.isLast(placed(beer, 3))).toBe(true);
    numbers.find(placed(ale));
    expect(numbers.isLast(placed(ale, 3))).toBe(true);
    numbers.find(placed(Uint8Array.of(9)));
    expect(numbers.isLast(placed(ale, 3))).toBe(true);
  });

  test("accepts at most 32 topics with the same hash", () => {
    const all = topicsOfOneHash(6);
    const numbers = new TopicHashTable();
    const given = all.map((topic) => numbers.add(placed(topic)));
    expect(given).toEqual(all.map((_, index) => (index < 32 ? index : undefined)));
    expect(all.map((topic) => numbers.find(placed(topic)))).toEqual(given);
    expect(numbers.add(placed(Uint8Array.of(1)))).toBe(32);
  });
});
