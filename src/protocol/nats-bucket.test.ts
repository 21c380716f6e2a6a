import fc from "fast-check";
import { expect, test } from "vitest";
import { bucketNameOf, entryPrefixOf, textOfToken, tokenOf } from "./nats-bucket.ts";

// Buckets outlive programs, so these spellings must never change.
test.each([
  ["", "="],
  ["Tank-1_a/b", "Tank-1_a/b"],
  ["a.b c", "a=2Eb=20c"],
  ["*>=%", "=2A=3E=3D=25"],
  ["ü🍺", "=C3=BC=F0=9F=8D=BA"],
  ["\uFEFF\r\n", "=EF=BB=BF=0D=0A"],
  ["\uD83Cx", "=uD83Cx"],
])("the key %j is the token %s", (key, token) => {
  expect([tokenOf(key), textOfToken(token)]).toEqual([token, key]);
});

test("ADR-8: every string becomes one valid token, and comes back", () => {
  const units = fc.oneof(fc.nat(0x7f), fc.nat(0xffff), fc.integer({ min: 0xd800, max: 0xdfff }));
  const keys = fc.array(units).map((codes) => String.fromCharCode(...codes));
  fc.assert(
    fc.property(
      keys,
      (key) => /^[-/=\w]+$/.test(tokenOf(key)) && textOfToken(tokenOf(key)) === key,
    ),
  );
});

test.each(["", "==", "=41", "=2e", "=C3", "=u0041", "=uD83C=uDF7A", "a:b"])(
  "%j is the token of no key",
  (token) => {
    expect(textOfToken(token)).toBeUndefined();
  },
);

test("a topic keeps its dots", () => {
  expect(entryPrefixOf("plant7.dev.Tür.json")).toBe("plant7.dev.T=C3=BCr.json.");
});

test("ADR-8: each stream has its own valid bucket name", () => {
  const streams = ["BREWERY", "Bräu", "Bröu", "Br_u", "x".repeat(254), "x".repeat(255)];
  const names = streams.map(bucketNameOf);
  expect(names[0]).toBe("plexo_BREWERY");
  expect(new Set(names).size).toBe(streams.length);
  for (const name of names) expect(name).toMatch(/^[-\w]{1,200}$/);
});
