import { expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { FrameSpans } from "./frame-spans.ts";
import { SourceReader } from "./source-reader.ts";

const origin = "0011223344556677";
/** Topic `a` with an id, the key `k` and the payload 1. */
const full = `1f 00 0161 05 ${origin} 02 0305016b 01`;
/** Topic `b` with only the payload 2. */
const bare = "01 00 0162 02";
const bareMessage = { topic: Uint8Array.of(0x62), payload: Uint8Array.of(2) };

function newReader(spans = new FrameSpans()): SourceReader {
  return new SourceReader(Uint8Array.of(0x61), spans);
}

function bytesOf(hex: string): Uint8Array {
  return Uint8Array.from(Buffer.from(hex.replaceAll(" ", ""), "hex"));
}

function read(reader: SourceReader, hex: string) {
  return reader.read([bytesOf(hex)]);
}

test("consecutive messages have nothing of each other", () => {
  const reader = newReader();
  const [first, second] = [read(reader, full), read(reader, bare)];
  expect(first).toMatchObject({
    topic: Uint8Array.of(0x61),
    payload: Uint8Array.of(1),
    label: { originHigh: 0x11_22_33, originLow: 0x44_55_66_77, sequence: 5, hops: 3 },
    notes: { key: "k" },
  });
  expect(second).toEqual(bareMessage);
});

test("a message that is cut off anywhere in its head leaves nothing for the next", () => {
  const reader = newReader();
  const hex = full.replaceAll(" ", "");
  for (let length = 0; length < hex.length - 2; length += 2) {
    expect(() => read(reader, hex.slice(0, length))).toThrow(PeerError);
    expect(read(reader, bare)).toEqual(bareMessage);
  }
});

test("a topic number is valid for one message", () => {
  const reader = newReader();
  expect(read(reader, `01 07 0161 ${origin} 01`)?.topic).toEqual(Uint8Array.of(0x61));
  expect(read(reader, `01 07 0162 ${origin} 02`)).toEqual(bareMessage);
  expect(() => read(reader, "00 07 03")).toThrow(/not announced/);
});

test("a message with malformed fields announces no topic number", () => {
  const reader = newReader();
  expect(() => read(reader, `11 07 0161 ${origin} 020509 01`)).toThrow(PeerError);
  expect(() => read(reader, "00 07 03")).toThrow(/not announced/);
});

test("a message that is cut off does not continue in the rest of its datagram", () => {
  const [reader, datagram] = [newReader(), bytesOf(`ff ${full} ${bare}`)];
  for (let end = 1; end < bytesOf(full).length; end += 1) {
    expect(() => reader.read([datagram.subarray(1, end)])).toThrow(PeerError);
    expect(reader.read([datagram.subarray(-5)])).toEqual(bareMessage);
  }
});

test("a topic that only begins like the expected one is another topic", () => {
  expect(read(newReader(), "01 00 026162 02")?.topic).toEqual(Uint8Array.of(0x61, 0x62));
});

test.each([5, 70_000])("readers may alternate, and a buffer of %i bytes may be reused", (size) => {
  const spans = new FrameSpans();
  const [one, other, buffer] = [newReader(spans), newReader(spans), new Uint8Array(size)];
  const readInBuffer = (hex: string) => {
    buffer.set(bytesOf(hex), size - 5);
    return one.read([buffer.subarray(-5)]);
  };
  expect(readInBuffer("01 00 0161 07")?.payload).toEqual(Uint8Array.of(7));
  expect(readInBuffer(bare)).toEqual(bareMessage);
  const between = read(other, full);
  expect(readInBuffer(bare)).toEqual(bareMessage);
  expect(between).toMatchObject({ topic: Uint8Array.of(0x61), payload: Uint8Array.of(1) });
});
