import fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  bytesOf,
  captured,
  hexOf,
  Recorder,
  slices,
  textHex,
} from "../../../test/support/zmtp/recorder.ts";
import { PeerError } from "../../util/errors.ts";
import { Chunk } from "../chunk.ts";
import { Span } from "../span.ts";
import { FrameRules, frameFlags, frameHeadByteCount, writeFrameHead } from "./frame.ts";
import { type FrameHandler, FrameReader } from "./frame-reader.ts";
import { Session } from "./session.ts";
import { TopicMessageReader, type TopicMessageSink } from "./topic-message-reader.ts";

type Noted = { topic: string; payload: string } | PeerError;

class Notes implements TopicMessageSink {
  readonly noted: Noted[] = [];

  message(topic: Span, payload: Uint8Array): void {
    this.noted.push({
      topic: hexOf(topic.bytes),
      payload: hexOf(payload),
    });
  }

  malformed(cause: PeerError): void {
    this.noted.push(cause);
  }

  /** With the errors as their text. */
  get texts(): unknown[] {
    return this.noted.map((note) => (note instanceof PeerError ? note.message : note));
  }
}

function spanOf(hex: string): Span {
  return Span.of(bytesOf(hex));
}

/** What is made of messages, each given as the hex of its frames. */
function made(messages: readonly (readonly string[])[]): unknown[] {
  const notes = new Notes();
  const reader = new TopicMessageReader(notes);
  for (const bodies of messages) {
    for (const [index, body] of bodies.entries()) {
      reader.frame(spanOf(body), index < bodies.length - 1);
    }
  }
  return notes.texts;
}

const last = { topic: "aa", payload: "bb" };

describe("TopicMessageReader", () => {
  test("two frames are topic and payload, and either may be empty", () => {
    const messages = [
      ["aa", "bb"],
      ["", ""],
      ["aa", ""],
      ["", "bb"],
    ];
    expect(made(messages)).toEqual(messages.map(([topic, payload]) => ({ topic, payload })));
  });

  test("one frame alone is malformed", () => {
    expect(made([["aa"], ["aa", "bb"], [""]])).toEqual([
      "a message of one frame; it has a topic and a payload",
      last,
      "a message of one frame; it has a topic and a payload",
    ]);
  });

  test.each([1, 1_000])("%i surplus frames are reported once, before they arrive", (count) => {
    const long = ["aa", "bb", ...Array<string>(count).fill("cc")];
    expect(made([long, ["aa", "bb"]])).toEqual([
      "a message of over two frames; it has a topic and a payload",
      last,
    ]);
    const notes = new Notes();
    const reader = new TopicMessageReader(notes);
    for (const body of ["aa", "bb"]) reader.frame(spanOf(body), true);
    expect(notes.noted).toHaveLength(1);
  });

  test("the next message is read even if the sink threw an error for the last one", () => {
    const notes = new Notes();
    const reader = new TopicMessageReader({
      message: (topic, payload) => {
        notes.message(topic, payload);
        if (notes.noted.length === 1) throw new RangeError("of the sink");
      },
      malformed: (cause) => notes.malformed(cause),
    });
    reader.frame(spanOf("aa"), true);
    expect(() => reader.frame(spanOf("bb"), false)).toThrow("of the sink");
    reader.frame(spanOf("aa"), true);
    reader.frame(spanOf("bb"), false);
    expect(notes.texts).toEqual([last, last]);
  });

  test("topic and payload are views, not copies", () => {
    const bytes = bytesOf("aabb");
    const views: Uint8Array[] = [];
    const reader = new TopicMessageReader({
      message: (topic, payload) => void views.push(topic.bytes, payload),
      malformed: () => {},
    });
    const body = new Span();
    const chunk = new Chunk(bytes);
    for (const [start, more] of [
      [0, true],
      [1, false],
    ] as const) {
      body.move(chunk, start, start + 1);
      reader.frame(body, more);
    }
    expect(views.map(hexOf)).toEqual(["aa", "bb"]);
    expect(views.map(({ buffer }) => buffer === bytes.buffer)).toEqual([true, true]);
  });

  test("each of any messages is reported once, with any cuts of the stream", () => {
    const frames = fc.oneof(
      { weight: 3, arbitrary: fc.uint8Array({ maxLength: 3 }) },
      { weight: 1, arbitrary: fc.constant(new Uint8Array(300)) },
    );
    const messages = fc.array(fc.array(frames, { minLength: 1, maxLength: 5 }), { maxLength: 8 });
    const cuts = fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1, maxLength: 5 });
    fc.assert(
      fc.property(messages, cuts, (messagesIn, cutsIn) => {
        const notes = new Notes();
        const reader = new TopicMessageReader(notes);
        const rules = new FrameRules(0);
        rules.allowMessages(300);
        const handler: FrameHandler = {
          frame: (body, flags) => reader.frame(body, (flags & frameFlags.more) !== 0),
        };
        const frameReader = new FrameReader(handler, rules);
        const stream = Buffer.concat(messagesIn.map(encodeMessage));
        for (const piece of slices(stream, cutsIn)) frameReader.push(piece);
        expect(notes.noted.map(kindOf)).toEqual(messagesIn.map(expectedOf));
      }),
    );
  });

  test("a message of libzmq 4.3.4", () => {
    const notes = new Notes();
    const reader = new TopicMessageReader(notes);
    const recorder = new Recorder();
    recorder.frame = (body, more) => reader.frame(body, more);
    const session = new Session({ socketType: "SUB" }, recorder);
    session.start(0);
    session.receive(captured("zmtp-null-pubsub-31.json", "listener->connector"), 0);
    expect(notes.texts).toEqual([{ topic: textHex("topic"), payload: textHex("hello") }]);
  });
});

function encodeMessage(bodies: readonly Uint8Array[]): Uint8Array {
  const frames = bodies.map((body, index) => {
    const frame = new Uint8Array(frameHeadByteCount(body.length) + body.length);
    const flags = index < bodies.length - 1 ? frameFlags.more : 0;
    frame.set(body, writeFrameHead(frame, 0, flags, body.length));
    return frame;
  });
  return Buffer.concat(frames);
}

function expectedOf(bodies: readonly Uint8Array[]): unknown {
  const [topic, payload] = bodies.map(hexOf);
  return bodies.length === 2 ? { topic, payload } : "malformed";
}

function kindOf(note: Noted): unknown {
  return note instanceof PeerError ? "malformed" : note;
}
