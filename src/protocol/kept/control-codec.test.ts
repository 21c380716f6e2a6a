import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { decodeKeptMessage, encodeKeptMessage } from "./control-codec.ts";

const golden = JSON.parse(readFileSync("test/golden/kept-messages.json", "utf8"));
const bytesOf = (hex) => new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex"));
/** Bytes as lists of numbers. */
const plain = (message) =>
  JSON.parse(JSON.stringify(message, (_, part) => (part instanceof Uint8Array ? [...part] : part)));

describe.each(golden.messages)("golden bytes of $expected.kind", ({ hex, expected }) => {
  const head = { topic: "a.json", from: "0011223344556677", hops: 1 };

  test("are read", () => {
    expect(plain(decodeKeptMessage(bytesOf(hex)))).toEqual({ ...head, ...expected });
  });

  test("are written", () => {
    const values = expected.values?.map(({ fields, payload, ...rest }) => {
      return { ...rest, fields: Uint8Array.from(fields), payload: Uint8Array.from(payload) };
    });
    expect(encodeKeptMessage({ ...head, ...expected, values })).toEqual(bytesOf(hex));
  });

  test("are refused if the end is missing, and read if there is more", () => {
    expect(() => decodeKeptMessage(bytesOf(hex).subarray(0, -1))).toThrow(PeerError);
    expect(plain(decodeKeptMessage(bytesOf(`${hex} ff`)))).toMatchObject(expected);
  });
});

test("a kind that is not known is passed over", () => {
  const [{ hex }] = golden.messages;
  expect(decodeKeptMessage(bytesOf(hex.replace("01", "7f")))).toBeUndefined();
});

describe("a batch of heartbeats", () => {
  const head = { kind: "beats", topic: "a.b.json", from: "0011223344556677", hops: 0, number: 7 };
  const entries = [
    { topic: "a.b.json", latest: 3, storeId: undefined },
    { topic: "a.c.json", latest: -1, storeId: "s" },
    { topic: "a", latest: 0, storeId: "s" },
    { topic: "x.y", latest: 300, storeId: undefined },
  ];
  const batch = { ...head, name: "n", sentAtMs: 5, entries };
  const hex = `08 00 0011223344556677 08 612e622e6a736f6e 07 50 016e 05 01 0173 04
    03 00 04 00  01 06 632e6a736f6e 00 01  01 00 01 01  00 03 782e79 ad02 00`.replace("\n", "");

  test("has these bytes", () => {
    expect(encodeKeptMessage(batch)).toEqual(bytesOf(hex));
    expect(decodeKeptMessage(bytesOf(hex))).toEqual(batch);
  });

  test("is refused if it repeats parts to name an overlong topic", () => {
    const growing = [1, 2, 3].map((count) => ({
      topic: `${"p".repeat(100)}.`.repeat(count) + "json",
      latest: 0,
    }));
    const bytes = encodeKeptMessage({ ...batch, entries: growing });
    expect(() => decodeKeptMessage(bytes)).toThrow("overlong topic");
  });
});
