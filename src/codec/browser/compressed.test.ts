import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { CodecError } from "../../util/errors.ts";
import { bytesCodec } from "../bytes.ts";
import { compressedCodec as nodeCodec } from "../compressed.ts";
import { compressedCodec } from "./compressed.ts";

const options = { thresholdBytes: 0, bytesMax: 100_000 };
const inPage = compressedCodec(bytesCodec, "gzip", options);
const inNode = nodeCodec(bytesCodec, "gzip", options);
const content = Uint8Array.from({ length: 3_000 }, (_, at) => at ** 2 % 7);
const packed = inNode.encode(content);

test("fflate and zlib read each other's messages", () => {
  const contents = fc.uint8Array({ max: 15, maxLength: 20_000, size: "max" });
  fc.assert(
    fc.property(contents, fc.integer({ min: 1, max: 9 }), (bytes, level) => {
      const there = nodeCodec(bytesCodec, "gzip", { ...options, level }).encode(bytes);
      const back = compressedCodec(bytesCodec, "gzip", { ...options, level }).encode(bytes);
      expect(Buffer.compare(inPage.decode(there), bytes)).toBe(0);
      expect(Buffer.compare(inNode.decode(back), bytes)).toBe(0);
    }),
  );
});

test("bytesMax limits the unpacked size exactly", () => {
  const zeros = (count: number) => Uint8Array.of(1, ...gzipSync(new Uint8Array(count)));
  expect(inPage.decode(zeros(100_000))).toHaveLength(100_000);
  for (const count of [100_001, 20_000_000]) {
    expect(() => inPage.decode(zeros(count))).toThrow("too many bytes when unpacked");
  }
});

test("a message that is cut, changed or followed by more data is refused", () => {
  for (let length = 1; length < packed.length; length += 1) {
    expect(() => inPage.decode(packed.slice(0, length))).toThrow(CodecError);
  }
  for (const at of [20, packed.length - 8, packed.length - 1]) {
    expect(() => inPage.decode(packed.with(at, (packed[at] ?? 0) ^ 1))).toThrow(CodecError);
  }
  expect(() => inPage.decode(Uint8Array.of(...packed, 0))).toThrow(CodecError);
});
