import { readFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ids } from "../../../test/support/envelope/ids.ts";
import { PeerError, UsageError } from "../../util/errors.ts";
import { Chunk } from "../chunk.ts";
import { decodeTopic } from "../decode-topic.ts";
import type { Label } from "../message-id.ts";
import { Span } from "../span.ts";
import { AnnouncedTopics } from "./announced-topics.ts";
import { encodeFields, type MessageFields } from "./fields.ts";
import { compactHeadBytesMax, topicNumberMax } from "./form.ts";
import { CompactReader } from "./reader.ts";
import { CompactTopic, TopicNumbering } from "./topic.ts";
import { varintByteCount, writeVarint } from "./varint.ts";

type GoldenId = readonly [origin: string, sequence: number, hops: number];

interface Said {
  readonly place: number;
  readonly topic: string;
  readonly payload: string;
  readonly id?: Label | undefined;
  readonly fields?: MessageFields | undefined;
}

interface GoldenMessage {
  readonly what: string;
  readonly hex: string;
  readonly expected: Omit<Said, "id" | "place"> & { readonly number: number; id?: GoldenId };
}

interface Golden {
  readonly messages: readonly [GoldenMessage, GoldenMessage, ...GoldenMessage[]];
  readonly only_read: readonly GoldenMessage[];
  readonly refused: readonly { readonly what: string; readonly hex: string; because: string }[];
}

const golden: Golden = JSON.parse(readFileSync("test/golden/compact.json", "utf8"));
const utf8 = new TextEncoder();

const bytesOf = (hex: string) => Uint8Array.from(Buffer.from(hex.replaceAll(" ", ""), "hex"));
const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

function labelOf([origin, sequence, hops]: GoldenId): Label {
  const halves = Buffer.from(origin, "hex");
  return { originHigh: halves.readInt32BE(0), originLow: halves.readInt32BE(4), sequence, hops };
}

/** A message in an array with other bytes around it. */
function spanOf(bytes: Uint8Array): Span {
  const around = new Uint8Array(bytes.length + 20).fill(0x55);
  around.set(bytes, 10);
  const span = new Span();
  span.move(new Chunk(around), 10, 10 + bytes.length);
  return span;
}

function read(reader: CompactReader, bytes: Uint8Array): Said {
  reader.read(spanOf(bytes));
  const { slot: place, labelled, originHigh, originLow, sequence, hops } = reader;
  return {
    place,
    topic: decodeTopic(reader.topic),
    id: labelled ? { originHigh, originLow, sequence, hops } : undefined,
    // The golden file lists only the fields that a reader understands.
    fields: reader.fields && { ...reader.fields, unknownFields: undefined },
    payload: hexOf(reader.payload),
  };
}

function encode(
  topic: CompactTopic,
  id: Label | undefined,
  isNamed: boolean,
  payload: Uint8Array,
  fields?: Uint8Array,
): Uint8Array {
  const headByteCount = topic.headByteCount(id, isNamed) + (fields?.length ?? 0);
  const message = new Chunk(new Uint8Array(headByteCount + payload.length).fill(0xee));
  expect(topic.writeHead(message, 0, id, isNamed, fields)).toBe(headByteCount);
  message.put(payload, headByteCount);
  return message.bytes;
}

/** What a reader says that got to know number 1 first, and the highest one after it. */
function said({ expected }: GoldenMessage): Said {
  const { number, id, ...rest } = expected;
  return { ...rest, place: Math.min(number, 2), id: id && labelOf(id) };
}

describe("golden bytes", () => {
  test("are read, one message after the other", () => {
    const reader = new CompactReader();
    for (const message of [...golden.messages, ...golden.only_read]) {
      const { what, hex } = message;
      expect({ what, ...read(reader, bytesOf(hex)) }).toEqual({ what, ...said(message) });
    }
  });

  test("are written", () => {
    const topics = new Map<string, CompactTopic>();
    for (const { what, hex, expected } of golden.messages) {
      const { number, topic, payload } = expected;
      const fields = expected.fields && encodeFields(expected.fields);
      const id = expected.id && labelOf(expected.id);
      const known = topics.get(topic);
      const writer = known ?? new CompactTopic(utf8.encode(topic), number, id);
      topics.set(topic, writer);
      const message = encode(writer, id, known === undefined, bytesOf(payload), fields);
      expect([what, hexOf(message)]).toEqual([what, hex.replaceAll(" ", "")]);
    }
  });

  test.each([...golden.refused])("$what is refused, and the next message is read", (refused) => {
    const reader = new CompactReader();
    const [first, second] = golden.messages;
    read(reader, bytesOf(first.hex));
    const refuse = () => read(reader, bytesOf(refused.hex));
    expect(refuse).toThrow(PeerError);
    // What comes after an integer that is cut off decides which of the two reasons is found.
    if (refused.because !== "cut off") expect(refuse).toThrow(refused.because);
    expect(read(reader, bytesOf(second.hex))).toEqual(said(second));
  });
});

test("messages of many topics and origins come out as they went in", () => {
  const messages = fc.array(
    fc.record({
      topic: fc.nat(40),
      id: fc.option(ids, { nil: undefined }),
      payload: fc.uint8Array({ maxLength: 20 }),
    }),
    { maxLength: 60 },
  );
  fc.assert(
    fc.property(messages, (sent) => {
      const numbering = new TopicNumbering();
      const told = new AnnouncedTopics();
      const reader = new CompactReader();
      const topics = new Map<number, CompactTopic>();
      for (const { topic, id, payload } of sent) {
        const name = `topic ${topic}`;
        const writer = topics.get(topic) ?? numbering.add(utf8.encode(name), id);
        topics.set(topic, writer);
        const message = encode(writer, id, !told.has(writer.number), payload);
        told.add(writer.number);
        const expected = { place: writer.number, topic: name, id, payload: hexOf(payload) };
        expect(read(reader, message)).toEqual(expected);
      }
    }),
  );
});

test("topics beyond the last number, and those with a long name, go by their names", () => {
  const numbering = new TopicNumbering();
  expect(numbering.add(new Uint8Array(256).fill(97), undefined).number).toBe(0);
  for (let number = 1; number <= topicNumberMax; number++) {
    expect(numbering.add(utf8.encode("a"), undefined).number).toBe(number);
  }
  const unnumbered = numbering.add(utf8.encode("b"), undefined);
  expect(unnumbered.number).toBe(0);
  const reader = new CompactReader();
  for (const payload of ["01", "02"]) {
    const message = encode(unnumbered, undefined, true, bytesOf(payload));
    expect(read(reader, message)).toEqual({ place: 0, topic: "b", id: undefined, payload });
  }
});

test("an id out of its range is refused before anything is written", () => {
  const topic = new CompactTopic(utf8.encode("a"), 1, undefined);
  const target = new Chunk(new Uint8Array(40));
  const id = { originHigh: 0, originLow: 0, sequence: 0, hops: 0 };
  expect(() => topic.writeHead(target, 0, id, true)).toThrow(UsageError);
  expect(target.bytes).toEqual(new Uint8Array(40));
});

test("the longest head is within the limit that receivers add", () => {
  const topic = new CompactTopic(new Uint8Array(255), topicNumberMax, undefined);
  const id = { originHigh: 1, originLow: 1, sequence: Number.MAX_SAFE_INTEGER, hops: 255 };
  expect(topic.headByteCount(id, true)).toBeLessThan(compactHeadBytesMax);
});

test("an integer takes a byte for each 7 bits", () => {
  for (const [value, byteCount] of [
    [0, 1],
    [127, 1],
    [128, 2],
    [16_383, 2],
    [16_384, 3],
    [2 ** 21, 4],
    [2 ** 28, 5],
    [2 ** 31 - 1, 5],
    [2 ** 31, 5],
    [2 ** 35, 6],
    [2 ** 42, 7],
    [2 ** 49 - 1, 7],
    [2 ** 49, 8],
    [Number.MAX_SAFE_INTEGER, 8],
  ] as const) {
    expect(varintByteCount(value)).toBe(byteCount);
    expect(writeVarint(new Uint8Array(8), 0, value)).toBe(byteCount);
  }
});
