import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { encodeFields } from "../compact/fields.ts";
import { callKinds } from "./call-kinds.ts";
import { FrameReader } from "./frame-reader.ts";
import { FrameWriter } from "./frame-writer.ts";

const golden = JSON.parse(readFileSync("test/golden/call-frames.json", "utf8"));
const bytesOf = (hex) => new Uint8Array(Buffer.from(hex.replaceAll(" ", ""), "hex"));
const hexOf = (bytes) => Buffer.from(bytes).toString("hex");
const address = { from: "0011223344556677", topic: "a.json", to: "8899aabbccddeeff", session: 3 };

test("every kind of call frame has golden bytes", () => {
  const kinds = new Set(golden.frames.map(({ expected }) => expected.kind));
  expect(kinds).toEqual(new Set(Object.keys(callKinds)));
});

describe.each(golden.frames)("golden bytes of $expected.kind", ({ hex, expected }) => {
  const { failure, message } = expected;
  const frame = {
    ...expected,
    address,
    failure: failure && { ...failure, data: bytesOf(failure.data) },
  };

  test("are read", () => {
    const reader = new FrameReader((_, { bytes, ...head }) => ({ ...head, payload: hexOf(bytes) }));
    expect(reader.read(bytesOf(hex))).toEqual(frame);
  });

  test("are written", () => {
    const head = message && {
      sequence: message.sequence,
      fields: message.fields && encodeFields(message.fields),
    };
    const written = hexOf(new FrameWriter().write(frame, 1, head)) + (message?.payload ?? "");
    expect(written).toBe(hex.replaceAll(" ", ""));
  });
});
