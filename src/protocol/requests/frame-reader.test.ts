import { describe, expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { encodeFields } from "../compact/fields.ts";
import { joinBytes } from "../zmtp/join-bytes.ts";
import { refusals } from "./call-frame.ts";
import { callKinds, isCallFrame, isOrderedFrame } from "./call-kinds.ts";
import { mayOvertake } from "./control-priority.ts";
import { FrameReader } from "./frame-reader.ts";
import { FrameWriter } from "./frame-writer.ts";

const address = {
  from: "0000000000000001",
  to: "fedcba9876543210",
  topic: "a.B.json",
  session: 300,
};
const message = { sequence: 9, fields: undefined, bytes: Uint8Array.of(1, 2, 3) };
const fields = { traceparent: `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01`, sentAtMs: 2 ** 41 };
const times = { token: 2, sentMs: 2 ** 40, endedBelow: 3 };
const request = { kind: "request", address, id: 4, ...times, timeoutMs: 10_000, message };
const reply = { kind: "reply", address, id: 4, part: 128, isLast: false, message };
const failure = { status: 404, name: "Error", message: "größer", data: Uint8Array.of(7) };
const calls = [
  { id: 3, received: 200, consumed: 100 },
  { id: 5, received: 0, consumed: 0 },
];
const frames = [
  { kind: "hello", address, ...times },
  request,
  { ...request, message: { ...message, fields } },
  { kind: "cancel", address, id: 4 },
  { kind: "credit", address, id: 4, consumed: 256 },
  { kind: "check", address, token: 2, beat: 1, fromId: 3, belowId: 6, calls },
  { kind: "bye", address },
  { kind: "welcome", address, token: 2, beat: 1 },
  reply,
  { ...reply, isLast: true, message: { ...message, bytes: new Uint8Array(0) } },
  { ...reply, isLast: true, message: undefined },
  { kind: "fail", address, id: 4, part: 1, failure },
  { kind: "fail", address, id: 4, part: 0, failure: { ...failure, status: undefined } },
  ...refusals.map((reason) => ({ kind: "refuse", address, id: 4, reason })),
  { kind: "drain", address, fromId: 5 },
  { kind: "reset", address, token: 2, sentMs: 300 },
];

function headOf(frame, writer = new FrameWriter()): Uint8Array {
  const { message: own } = frame;
  const head = own && { ...own, fields: own.fields && encodeFields(own.fields) };
  return writer.write(frame, 1, head);
}

const encode = (frame) => joinBytes(headOf(frame), frame.message?.bytes ?? new Uint8Array(0));
const createReader = () => new FrameReader((_, each) => each);
const decode = (bytes: Uint8Array) => createReader().read(bytes);

describe.each(frames)("$kind", (frame) => {
  test("survives a round trip, and only request and check keep their order", () => {
    const bytes = encode(frame);
    expect(decode(bytes)).toEqual(frame);
    const isOrdered = frame.kind === "request" || frame.kind === "check";
    const traits = [isCallFrame(bytes), isOrderedFrame(bytes), mayOvertake(bytes)];
    expect(traits).toEqual([true, isOrdered, !isOrdered]);
  });

  test("is rejected if its head is truncated anywhere", () => {
    const head = headOf(frame);
    for (let length = 0; length < head.length; length++) {
      expect(() => decode(head.subarray(0, length)), `${length} bytes`).toThrow(PeerError);
    }
  });
});

test("the examples cover all kinds", () => {
  expect(new Set(frames.map(({ kind }) => kind))).toEqual(new Set(Object.keys(callKinds)));
});

test("the layout of a request is fixed", () => {
  expect(Buffer.from(encode({ ...request, sentMs: 5 })).toString("hex")).toBe(
    "1101" +
      "0000000000000001" +
      "08612e422e6a736f6e" +
      "fedcba9876543210" +
      "ac02" +
      "04020503904e" +
      "0900" +
      "010203",
  );
});

test("an unknown kind is skipped, and so are further fields of a known one", () => {
  const cancel = { kind: "cancel", address, id: 4 };
  expect(decode(encode(cancel).with(0, 31))).toBeUndefined();
  expect(decode(joinBytes(encode(cancel), Uint8Array.of(1, 2)))).toEqual(cancel);
});

test("an unknown refusal counts as `lost`, which is never repeated", () => {
  const bytes = encode({ kind: "refuse", address, id: 4, reason: "busy" });
  expect(decode(bytes.with(bytes.length - 1, 99))).toMatchObject({ reason: "lost" });
});

test.each([
  ["the sender 0", encode({ ...reply, address: { ...address, from: "0".repeat(16) } })],
  ["the receiver 0", encode({ ...reply, address: { ...address, to: "0".repeat(16) } })],
  ["a long topic", encode({ ...reply, address: { ...address, topic: "a".repeat(256) } })],
  [
    "an endless number",
    joinBytes(encode(frames[6]).with(0, callKinds.cancel), new Uint8Array(12).fill(255)),
  ],
  [
    "more calls than bytes",
    joinBytes(encode({ ...frames[5], calls: [] }).slice(0, -1), Uint8Array.of(255, 255, 255, 127)),
  ],
])("a frame with %s is rejected", (_, bytes) => {
  expect(() => decode(bytes)).toThrow(PeerError);
});

test("addresses with the same hash stay apart, and equal ones are decoded once", () => {
  const reader = createReader();
  const read = (topic: string) => reader.read(encode({ ...reply, address: { ...address, topic } }));
  const topics = ["Aa", "BB", "Aa"];
  expect(topics.map((topic) => read(topic).address.topic)).toEqual(topics);
  expect(read("Aa").address).toBe(read("Aa").address);
});

test("later frames never overwrite a head, even with the largest numbers and fields", () => {
  const writer = new FrameWriter();
  const most = Number.MAX_SAFE_INTEGER;
  const numbers = { token: most, sentMs: most, endedBelow: most, timeoutMs: most };
  const all = Array.from({ length: 500 }, (_, index) => {
    const large = index % 100 === 99 ? { call: new Uint8Array(20_000).fill(1) } : undefined;
    const empty = { sequence: most, fields: large, bytes: new Uint8Array(0) };
    return { ...request, ...numbers, id: most - index, message: empty };
  });
  const heads = all.map((frame) => headOf(frame, writer));
  expect(heads.map(decode)).toEqual(all);
});
