import { expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { BroadcastFrames } from "./broadcast-frames.ts";

const [ann, bob, eve] = ["fedcba9876543210", "0000000000000001", "ffffffff00000000"].map(
  (name) => new BroadcastFrames(name),
);
const message = Uint8Array.of(1, 2, 3);

test("all others hear what is said to all, and only one what is said to it", () => {
  const toAll = ann.frame(message, undefined);
  expect(bob.read(toAll)).toMatchObject({ from: ann.name, message });
  expect(eve.read(toAll)).toMatchObject({ from: ann.name, message });
  expect(ann.read(toAll)).toBe(undefined);
  const toEve = bob.frame(message, eve.name);
  expect(eve.read(toEve)).toMatchObject({ from: bob.name, message });
  expect(ann.read(toEve)).toBe(undefined);
});

test("a frame is the speaker's name, the hearer's name and the message", () => {
  expect(Buffer.from(ann.frame(message, bob.name)).toString("hex")).toBe(
    "fedcba9876543210" + "0000000000000001" + "010203",
  );
  expect(Buffer.from(ann.frame(message, undefined)).toString("hex")).toBe(
    "fedcba9876543210" + "0000000000000000" + "010203",
  );
});

test("a frame may stand anywhere in a buffer, and a short one is malformed", () => {
  const buffer = Buffer.concat([Buffer.from("xyz"), ann.frame(new Uint8Array(0), undefined)]);
  expect(bob.read(buffer.subarray(3))?.message).toHaveLength(0);
  expect(() => bob.read(buffer.subarray(4))).toThrow(PeerError);
});
