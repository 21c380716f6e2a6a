import * as zlib from "node:zlib";
import { expect, test } from "vitest";
import * as z from "zod";
import { CodecError, UsageError } from "../util/errors.ts";
import { bytesCodec } from "./bytes.ts";
import { compressedCodec } from "./compressed.ts";
import { jsonCodec } from "./json.ts";

const zeros = new Uint8Array(100_000);

test("the name contains the inner codec and the compression", () => {
  expect(compressedCodec(jsonCodec()).name).toBe("json_brotli");
  expect(compressedCodec(jsonCodec(), "gzip").name).toBe("json_gzip");
});

test("the schema is that of the inner codec", () => {
  const codec = jsonCodec(z.object({ tank: z.string() }));
  expect(compressedCodec(codec).schema?.text).toBe(codec.schema?.text);
});

test("only payloads from the threshold on are compressed, and only if that makes them smaller", () => {
  const codec = compressedCodec(bytesCodec, "brotli", { thresholdBytes: 1_000 });
  expect(codec.encode(zeros.subarray(0, 999))).toHaveLength(1_000);
  expect(codec.encode(zeros.subarray(0, 1_000)).length).toBeLessThan(50);
  const packed = new Uint8Array(zlib.brotliCompressSync(jsonCodec<number[]>().encode([...zeros])));
  expect(compressedCodec(bytesCodec, "gzip", { thresholdBytes: 0 }).encode(packed)).toEqual(
    Uint8Array.of(0, ...packed),
  );
});

test.each(["brotli", "gzip"] as const)("%s is not decompressed beyond bytesMax", (compression) => {
  const bytes = compressedCodec(bytesCodec, compression).encode(zeros);
  const exact = compressedCodec(bytesCodec, compression, { bytesMax: zeros.length });
  expect(exact.decode(bytes)).toEqual(zeros);
  const less = compressedCodec(bytesCodec, compression, { bytesMax: zeros.length - 1 });
  expect(() => less.decode(bytes)).toThrow(CodecError);
  expect(() => less.decode(bytes)).toThrow("at most 99999 are accepted (bytesMax)");
  expect(() => less.encode(zeros)).toThrow(/100000 bytes, at most 99999 are accepted \(bytesMax\)/);
});

test("bytesMax also applies to uncompressed payloads", () => {
  const bytes = compressedCodec(bytesCodec, "gzip", { thresholdBytes: 200_000 }).encode(zeros);
  const exact = compressedCodec(bytesCodec, "gzip", { bytesMax: zeros.length });
  expect(exact.decode(bytes)).toEqual(zeros);
  const less = compressedCodec(bytesCodec, "gzip", { bytesMax: zeros.length - 1 });
  expect(() => less.decode(bytes)).toThrow(CodecError);
  expect(() => less.decode(bytes)).toThrow("100000 bytes, at most 99999 are accepted (bytesMax)");
});

test("by default, a few bytes become at most 1 MiB", () => {
  const most = new Uint8Array(2 ** 20);
  const codec = compressedCodec(bytesCodec);
  expect(codec.decode(codec.encode(most))).toHaveLength(most.length);
  const more = compressedCodec(bytesCodec, "brotli", { bytesMax: 2 ** 26 });
  const bytes = more.encode(new Uint8Array(most.length + 1));
  expect(bytes.length).toBeLessThan(50);
  expect(() => codec.decode(bytes)).toThrow(CodecError);
});

test("zstd works where Node has it, and is refused with the reason elsewhere", () => {
  if ("zstdCompressSync" in zlib) {
    const codec = compressedCodec(bytesCodec, "zstd");
    expect(codec.encode(zeros).length).toBeLessThan(50);
    expect(codec.decode(codec.encode(zeros))).toEqual(zeros);
  } else {
    expect(() => compressedCodec(bytesCodec, "zstd")).toThrow(/zstd needs Node 22\.15 or later/);
  }
});

test.each([
  [undefined, "brotli", {}],
  [bytesCodec, "lzma", {}],
  [bytesCodec, "gzip", { level: 10 }],
  [bytesCodec, "gzip", { bytesMax: 0 }],
  [bytesCodec, "gzip", { thresholdBytes: 0.5 }],
])("a wrong call is a UsageError: %s, %s, %j", (codec, compression, options) => {
  expect(() => compressedCodec(codec as never, compression as never, options)).toThrow(UsageError);
});
