import { expect, test } from "vitest";
import { msgpackCodec } from "../../codec/msgpack.ts";
import { loadSharedDecoder, loadSharedTranscoder } from "./shared-decoding.ts";

function transcoderOf(fields: string) {
  const any = "message Any {\nstring type_url = 1;\nbytes value = 2;\n}";
  const text = `// google.protobuf.A\nsyntax = "proto3";\npackage google.protobuf;\nmessage A {\n${fields}\n}\n${any}`;
  return loadSharedTranscoder("a.A.protobuf", { notation: "protobuf", text });
}

test("a reused buffer changes no shared value", async () => {
  const { toValue, toJson } = await loadSharedDecoder("a.A.msgpack");
  const encode = (byte: number) => msgpackCodec().encode(Uint8Array.of(byte));
  const buffer = encode(1);
  expect(toValue(buffer)).toBe(toValue(encode(1)));
  buffer.set(encode(2));
  expect([encode(1), buffer].map(toJson)).toEqual(['"AQ=="', '"Ag=="']);
});

test("the same bytes have another value under another schema", async () => {
  const all = [await transcoderOf("int32 a = 1;"), await transcoderOf("bool b = 1;")];
  expect(all.map(({ toJson }) => toJson(Uint8Array.of(8, 1)))).toEqual(['{"a":1}', '{"b":true}']);
});

test("the JSON of an unknown Any leaves the shared message unchanged", async () => {
  const { decode, toJson } = await transcoderOf("google.protobuf.Any a = 1;");
  const payload = Uint8Array.of(10, 6, 10, 1, 0x78, 18, 1, 7);
  expect(JSON.parse(toJson(payload))).toEqual({ a: { "@type": "x", value: "Bw==" } });
  expect(decode(payload)).toMatchObject({ a: { typeUrl: "x", value: Uint8Array.of(7) } });
});
