import { expect, test } from "vitest";
import { Impulse } from "../../core/impulse.ts";
import type { Label } from "../../core/impulse-id.ts";
import { UsageError } from "../../util/errors.ts";
import { CompactEncoder } from "./frames.ts";

const topicBytes = new TextEncoder().encode("a.json");
const label = { originHigh: 0x11_22_33, originLow: 0x44_55_66_77, sequence: 300, hops: 0 };
/** The head of a message without an id and without fields. */
const bareHead = "010006612e6a736f6e";

function encode(encoder: CompactEncoder, payload: Uint8Array, id?: Label, key?: string) {
  const metadata = key === undefined ? undefined : { key };
  const impulse = Impulse.ofBytes("a.json", payload, undefined, id, metadata);
  return encoder.encode(topicBytes, impulse, 2 ** 20);
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

test("consecutive frames have the bytes of the compact form, and nothing of each other", () => {
  const encoder = new CompactEncoder();
  const frames = [
    encode(encoder, Uint8Array.of(1, 2), { ...label, hops: 2 }, "k"),
    encode(encoder, Uint8Array.of(3), label),
    encode(encoder, new Uint8Array(0)),
  ];
  expect(frames.map(hexOf)).toEqual([
    "1f0006612e6a736f6e ac02 0011223344556677 02 0305016b 0102".replaceAll(" ", ""),
    "070006612e6a736f6e ac02 0011223344556677 03".replaceAll(" ", ""),
    bareHead,
  ]);
});

test("frames of all lengths stay unchanged while later ones are encoded", () => {
  const encoder = new CompactEncoder();
  const lengths = [...Array.from({ length: 1_500 }, (_, length) => length), 20_000, 1];
  const payloads = lengths.map((length) => new Uint8Array(length).fill(length));
  const frames = payloads.map((payload) => encode(encoder, payload));
  expect(frames.map(hexOf)).toEqual(payloads.map((payload) => bareHead + hexOf(payload)));
});

test("a message that cannot be encoded changes neither the previous frame nor the next", () => {
  const encoder = new CompactEncoder();
  const previous = encode(encoder, Uint8Array.of(1));
  const invalid = { ...label, sequence: -1 };
  expect(() => encode(encoder, Uint8Array.of(2), invalid, "k")).toThrow(UsageError);
  const next = encode(encoder, Uint8Array.of(3));
  expect([previous, next].map(hexOf)).toEqual([`${bareHead}01`, `${bareHead}03`]);
});

test("short frames share a buffer, and one that a channel would hold has its own", () => {
  const encoder = new CompactEncoder();
  const [first, long, second] = [10, 1_490, 10].map((length) =>
    encode(encoder, new Uint8Array(length)),
  );
  expect(second.buffer).toBe(first.buffer);
  expect(long.buffer.byteLength).toBe(long.length);
});
