import fc from "fast-check";
import { expect, test } from "vitest";
import { hexOf, slices } from "../../../test/support/zmtp/recorder.ts";
import { FrameRules, frameHeadByteCount, writeFrameHead } from "./frame.ts";
import { FrameReader } from "./frame-reader.ts";
import { FrameSealer } from "./frame-sealer.ts";

function frameOf(byteCount: number): { readonly frame: Uint8Array; readonly body: Uint8Array } {
  const frame = new Uint8Array(frameHeadByteCount(byteCount) + byteCount);
  const body = frame.subarray(writeFrameHead(frame, 0, 0, byteCount));
  for (let at = 0; at < byteCount; at++) body[at] = at % 251;
  return { frame, body };
}

/** A reader whose new memory is not cleared. */
function readerOf() {
  const rules = new FrameRules(300);
  rules.allowMessages(2 ** 30);
  const bodies: Uint8Array[] = [];
  const allocated: number[] = [];
  const reader = new FrameReader({ frame: (body) => bodies.push(body.bytes) }, rules, (count) => {
    allocated.push(count);
    return new Uint8Array(count).fill(0xff);
  });
  return { reader, bodies, allocated };
}

test("a long frame is copied once, when it is complete", () => {
  const { frame, body } = frameOf(1_000_000);
  const { reader, bodies, allocated } = readerOf();
  for (let at = 0; at < frame.length; at += 16_384) {
    expect(allocated).toEqual([]);
    reader.push(frame.slice(at, at + 16_384));
  }
  expect(allocated).toEqual([frame.length]);
  expect(bodies.map((each) => Buffer.compare(each, body))).toEqual([0]);
});

test("any mix of long and short pieces gives the body, and no uncleared byte", () => {
  const { frame, body } = frameOf(300_000);
  const length = fc.integer({ min: 1, max: frame.length });
  fc.assert(
    fc.property(fc.array(length, { maxLength: 20 }), fc.nat(), (lengths, owned) => {
      const { reader, bodies } = readerOf();
      const sorted = lengths.toSorted((one, other) => one - other);
      for (const [index, piece] of slices(frame, sorted).entries())
        reader.push((owned >> index) & 1 ? piece.slice() : piece);
      expect(bodies.map((each) => Buffer.compare(new Uint8Array(each.buffer), frame))).toEqual([0]);
      expect(bodies[0]?.length).toBe(body.length);
    }),
    { numRuns: 50 },
  );
});

test.each([
  { what: "many tiny chunks", chunkBytes: 1, count: 200 },
  { what: "a tiny part of a large chunk", chunkBytes: 100_000, count: 1 },
])("an unfinished frame does not hold on to $what", ({ chunkBytes, count }) => {
  const { reader, bodies } = readerOf();
  reader.push(frameOf(count + 1).frame.slice(0, 2));
  const first = new Uint8Array(chunkBytes).fill(1).subarray(0, 1);
  reader.push(first);
  for (let index = 1; index < count; index++) reader.push(Uint8Array.of(2));
  // Shows in the body only if the reader still refers to the chunk.
  first[0] = 9;
  reader.push(Uint8Array.of(3));
  expect(bodies[0]?.[0]).toBe(1);
});

test("the sealer lets the send buffer reuse its chunk in the middle of a frame", () => {
  const sealer = new FrameSealer({
    addedByteCount: 0,
    open: () => 0,
    seal(body, flags, target, offset) {
      const at = writeFrameHead(target, offset, flags, body.byteCount);
      target.set(body.bytes, at);
      return at + body.byteCount;
    },
  });
  const chunk = Uint8Array.of(0, 6, 1, 2);
  expect(sealer.seal(chunk)).toEqual([]);
  expect(sealer.seal(chunk.fill(7)).map(hexOf)).toEqual(["0006010207070707"]);
});
