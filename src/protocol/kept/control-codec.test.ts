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
