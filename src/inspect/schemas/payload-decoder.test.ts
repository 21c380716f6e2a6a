import { CodecError, stringCodec, UsageError } from "plexo";
import { avroCodec } from "plexo/avro";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { loadDecoder } from "plexo/schemas";
import { expect, test } from "vitest";
import { textDecoderOf } from "./payload-decoder.ts";
import { payloadFormatOf } from "./payload-format.ts";

const remark = "clear ".repeat(200);

test.each([
  [jsonCodec(), { remark }],
  [stringCodec, remark],
  [msgpackCodec(), { remark }],
  [avroCodec("string"), remark],
])("codec %# is decoded with and without compression", async (inner, value) => {
  for (const codec of [inner, compressedCodec(inner, "gzip"), compressedCodec(inner, "brotli")]) {
    const decoder = await loadDecoder(`dev.Stock.${codec.name}`, codec.schema);
    const payload = codec.encode(value);
    expect(decoder.toJson(payload)).toBe(JSON.stringify(value));
    expect([decoder.toValue(payload), decoder.toExactValue(payload)]).toEqual([value, value]);
  }
});

test("a payload is not unpacked beyond bytesMax, which is 1 MiB by default", async () => {
  const codec = compressedCodec(stringCodec, "gzip", { bytesMax: 2 ** 21 });
  const topic = `dev.Note.${codec.name}`;
  const payload = codec.encode("x".repeat(2 ** 20 + 1));
  for (const decode of Object.values(await loadDecoder(topic))) {
    expect(() => decode(payload)).toThrow(CodecError);
  }
  const { toValue } = await loadDecoder(topic, undefined, { bytesMax: 2 ** 21 });
  expect(toValue(payload)).toHaveLength(2 ** 20 + 1);
});

test("only toValue rounds or quotes large integers", async () => {
  const payload = stringCodec.encode("[9007199254740993]");
  expect(textDecoderOf("dev.N.json").toJson(payload)).toBe("[9007199254740993]");
  expect(textDecoderOf("dev.N.json").toExactValue(payload)).toEqual([9007199254740993n]);
  const text = 'syntax = "proto3";\nmessage N {\n  int64 count = 1;\n  string code = 2;\n}\n';
  const codec = protobufCodec(messageSchema(`// N\n${text}`));
  const { toValue, toExactValue } = await loadDecoder("dev.N.protobuf", codec.schema);
  const message = codec.encode({ $typeName: "N", count: 7n, code: "12" });
  expect(toValue(message)).toEqual({ count: "7", code: "12" });
  expect(toExactValue(message)).toEqual({ count: 7n, code: "12" });
});

test.each([
  ["json", { codecName: "json", compression: undefined, isDecodable: true, needsSchema: false }],
  ["avro_zstd", { codecName: "avro", compression: "zstd", isDecodable: true, needsSchema: true }],
  ["bytes_gzip", { codecName: "bytes", isDecodable: false, isEncrypted: false }],
  ["json_gzip_xchacha20-poly1305", { isDecodable: false, isEncrypted: true }],
  ["json_xchacha20-poly1305_gzip", { isDecodable: false, isEncrypted: true }],
])("the format of %s", (name, format) => {
  expect(payloadFormatOf(`dev.N.${name}`)).toMatchObject(format);
  expect(textDecoderOf(`dev.N.${name}`) !== undefined).toBe(name === "json");
});

test.each([
  [undefined, {}, /give a string/],
  ["dev.N.bytes_gzip", {}, /no transcoder/],
  ["dev.N.avro_gzip", {}, /needs a schema/],
  ["dev.N.json_gzip", { bytesMax: 0 }, /bytesMax/],
  ["dev.N.json", { level: 1 }, /level/],
])("%s with %j is refused", async (topic, options, message) => {
  const loading = loadDecoder(topic, undefined, options);
  await expect(loading).rejects.toThrow(UsageError);
  await expect(loading).rejects.toThrow(message);
});
