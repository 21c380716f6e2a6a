import { expect, test } from "vitest";
import * as z from "zod";
import { CodecError, UsageError } from "../util/errors.ts";
import { compressedCodec } from "./compressed.ts";
import { type EncryptionKey, encryptedCodec } from "./encrypted.ts";
import { jsonCodec } from "./json.ts";
import { stringCodec } from "./string.ts";

const [older, newer]: [EncryptionKey, EncryptionKey] = [
  { id: 1, key: new Uint8Array(32).fill(0xaa) },
  { id: 2, key: new Uint8Array(32).fill(0xbb) },
];

test("the name contains the inner codec, whose schema is used", () => {
  const codec = jsonCodec(z.object({ tank: z.string() }));
  const whole = encryptedCodec(compressedCodec(codec), [older]);
  expect(whole.name).toBe("json_brotli_xchacha20-poly1305");
  expect(whole.schema?.text).toBe(codec.schema?.text);
});

test("a key can be replaced in three steps, and all peers understand each other at each of them", () => {
  const steps: [EncryptionKey, ...EncryptionKey[]][] = [
    [older],
    [older, newer],
    [newer, older],
    [newer],
  ];
  const codecs = steps.map((keys) => encryptedCodec(stringCodec, keys));
  for (const [index, before] of codecs.slice(0, -1).entries()) {
    const after = codecs[index + 1];
    expect(after?.decode(before.encode("A"))).toBe("A");
    expect(before.decode(after?.encode("B") ?? new Uint8Array())).toBe("B");
  }
  expect(() => codecs[3]?.decode(codecs[0]?.encode("A") ?? new Uint8Array())).toThrow(
    /encrypted with the key 1, which is not known here/,
  );
});

test("equal messages are encrypted differently, and none contains its text", () => {
  const codec = encryptedCodec(stringCodec, [older]);
  const [one, two] = [codec.encode("eleven degrees"), codec.encode("eleven degrees")];
  expect(one).not.toEqual(two);
  expect(Buffer.from(one).includes("eleven")).toBe(false);
  expect(one).toHaveLength(4 + 24 + "eleven degrees".length + 16);
});

test("a message of another format is refused, also with the same key", () => {
  const text = encryptedCodec(stringCodec, [older]).encode("5");
  expect(() => encryptedCodec(jsonCodec(), [older]).decode(text)).toThrow(CodecError);
});

test("overwriting the array of a key does not affect the codec", () => {
  const key = Uint8Array.from(older.key);
  const codec = encryptedCodec(stringCodec, [{ id: 1, key }]);
  key.fill(0);
  expect(codec.decode(encryptedCodec(stringCodec, [older]).encode("A"))).toBe("A");
});

test.each([
  [[]],
  [[older, { ...newer, id: 1 }]],
  [[{ id: -1, key: older.key }]],
  [[{ id: 1, key: older.key.subarray(1) }]],
  [[{ id: 1, key: "secret secret secret secret secre" }]],
  [older],
])("wrong keys are a UsageError that does not show them: %#", (keys) => {
  let error: unknown;
  try {
    encryptedCodec(stringCodec, keys as never);
  } catch (thrown) {
    error = thrown;
  }
  expect(error).toBeInstanceOf(UsageError);
  expect(JSON.stringify([String(error), error])).not.toMatch(/170|secret/);
});
