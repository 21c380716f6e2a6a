import { expect, onTestFinished, test } from "vitest";
import { msgpackCodec } from "../../codec/msgpack.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { holdBursts } from "./burst-cache.ts";
import { loadPacking } from "./format.ts";
import {
  loadSharedDecoder,
  loadSharedTranscoder,
  parseShared,
  unpackShared,
} from "./shared-decoding.ts";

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

test("the values of a burst are shared until its microtasks have run", async () => {
  onTestFinished(holdBursts());
  const texts = Array.from({ length: 5_000 }, (_, index) => `{"index":${index}}`);
  const values = texts.map((text) => parseShared(text));
  for (const index of [0, 1, 2_000]) expect(await parseShared(texts[index])).toBe(values[index]);
  await nextImmediate();
  expect(parseShared(texts[0])).not.toBe(values[0]);
});

test("a payload is decompressed once, and each part keeps its limit", async () => {
  const topic = "a.A.json_gzip";
  const [one, other] = [await loadPacking(topic), await loadPacking(topic)];
  const payload = one.encode(new TextEncoder().encode(`"${"a".repeat(5_000)}"`));
  const { toValue } = await loadSharedDecoder(topic, undefined, { bytesMax: 100 });
  expect(unpackShared(one, payload)).toBe(unpackShared(other, payload));
  expect(() => toValue(payload)).toThrow(/bytesMax/);
});
