import fc from "fast-check";
import { expect, test } from "vitest";
import { usedBytes } from "../../../test/support/memory.ts";
import { tries } from "../../../test/support/tries.ts";
import { PeerError } from "../../util/errors.ts";
import { decodeBatch, decodeRequest, encodeBatch, encodeRequest } from "./batch.ts";
import { type HeldMessage, HistoryBuffer } from "./buffer.ts";

const schemaIds = ["0123456789abcdef", undefined, "fedcba9876543210"];

function messageOf(sequence: number, byteCount: number): HeldMessage {
  return {
    sequence,
    heldAtMs: sequence * 1_000,
    queuedMs: sequence % 5 === 0 ? 3_600_000 : 0,
    sentAtMs: 1.8e12 + sequence,
    schemaId: schemaIds[sequence % 3],
    key: ["kōji", "", undefined, "tank"][sequence % 4],
    payload: new Uint8Array(byteCount).fill(sequence),
  };
}

const comparable = (each: HeldMessage) => ({
  ...each,
  payload: Buffer.from(each.payload).toString("hex"),
});

test("batches have each recent message of a range once, and report each older one as expired", () => {
  // `null` stands for a number without a message.
  const sizes = fc.array(fc.option(fc.nat(1_500)), { maxLength: 150, size: "max" });
  const positive = (max: number) => fc.integer({ min: 1, max });
  const property = fc.property(
    sizes,
    fc.nat(100),
    positive(150),
    positive(40_000),
    positive(200_000),
    (all, from, count, byteCount, historyMs) => {
      const buffer = new HistoryBuffer(historyMs);
      const sent = all.flatMap((size, sequence) =>
        size === null ? [] : messageOf(sequence, size),
      );
      for (const each of sent) buffer.add(each);
      const nowMs = all.length * 1_000;
      const [fetched, expired] = [[], []];
      for (let request = { from, below: from + count, byteCount }; request.from < request.below; ) {
        const batch = decodeBatch(encodeBatch(buffer, request, all.length, nowMs), request);
        fetched.push(...batch.messages);
        for (let each = request.from; each < batch.expiredBelow; each++)
          if (all[each] !== null) expired.push(each);
        request = { from: batch.below, below: batch.rangeBelow, byteCount };
      }
      const wanted = sent.filter(({ sequence }) => sequence >= from && sequence < from + count);
      const old = wanted.filter(({ heldAtMs }) => nowMs - heldAtMs > historyMs);
      expect(expired).toEqual(old.map(({ sequence }) => sequence));
      expect(fetched.map(comparable)).toEqual(wanted.slice(old.length).map(comparable));
    },
  );
  fc.assert(property, { numRuns: tries(500) });
});

test("a damaged batch is refused, or stays within the request", () => {
  const buffer = new HistoryBuffer(5_000);
  for (let sequence = 0; sequence < 10; sequence++) buffer.add(messageOf(sequence, 2));
  const request = { from: 2, below: 9, byteCount: 1_000 };
  const valid = encodeBatch(buffer, request, 10, 10_000);
  const changes = fc.array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { maxLength: 4 });
  const property = fc.property(changes, fc.nat(4 * valid.length), (pairs, length) => {
    const bytes = valid.slice(0, length);
    for (const [at, value] of pairs) bytes[at] = value;
    try {
      const sequences = decodeBatch(bytes, request).messages.map(({ sequence }) => sequence);
      return sequences.every((each, index) => each > (sequences[index - 1] ?? 1) && each < 9);
    } catch (cause) {
      return cause instanceof PeerError;
    }
  });
  fc.assert(property, { numRuns: tries(10_000) });
});

test("a batch without progress is refused, because the fetch would never end", () => {
  expect(() => decodeBatch(Uint8Array.of(0, 9, 2, 2), { from: 2, below: 9, byteCount: 1 })).toThrow(
    "an empty range",
  );
});

test("a request cannot be empty, or ask for an unlimited batch", () => {
  const request = { from: 5, below: 6, byteCount: 2 ** 40 };
  expect(decodeRequest(encodeRequest(request)).byteCount).toBe(256 * 1024);
  expect(() => decodeRequest(encodeRequest({ ...request, below: 5 }))).toThrow(
    "the empty range 5 to 4",
  );
});

test.each([40, 350])(
  "a day of %i bytes a second costs under 64 more each",
  { tags: "long" },
  async (size) => {
    const before = await usedBytes();
    const buffer = new HistoryBuffer(86_400_000);
    for (let sequence = 0; sequence < 86_400; sequence++) buffer.add(messageOf(sequence, size));
    expect(((await usedBytes()) - before) / 86_400).toBeLessThan(size + 64);
    expect(buffer.expiredBelow).toBe(0);
  },
);
