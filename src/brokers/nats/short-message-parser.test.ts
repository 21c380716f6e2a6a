import { MsgImpl, type NatsConnection, Parser, type ParserEvent } from "@nats-io/transport-node";
import fc from "fast-check";
import { expect, test } from "vitest";
import { PeerError } from "../../util/errors.ts";
import { clientHeaderName, firstOf, type Marks } from "../shared/marks.ts";
import { arrivalOf, fieldsIn, HeaderWriter, type ReceivedMessage } from "./headers.ts";
import { allowShortMessages, interceptParser } from "./library-internals.ts";
import { ShortMessageParser } from "./short-message-parser.ts";

const id = "NATS/1.0\r\nPlexo-Id: 0000000100000002000000000000000304\r\n\r\n";
const label = { originHigh: 1, originLow: 2, sequence: 3, hops: 5 };
const subscription = 12;

/** A message as a server sends it. */
function framed(headers: string, payload: string, reply = ""): string {
  const length = headers.length + payload.length;
  const [command, lengths] = headers ? ["HMSG", `${headers.length} ${length}`] : ["MSG", length];
  return `${command} a.B.json ${subscription} ${reply}${lengths}\r\n${headers}${payload}\r\n`;
}

interface Read {
  /** Messages, and the kinds of all else. */
  readonly got: unknown[];
  /** The optional headers of each message. */
  readonly marks: unknown[];
  /** What the library has read. */
  readonly byLibrary: string[];
}

/** Has the client library read what comes in `pieces`, with the fast path before it or without. */
function read(pieces: readonly string[], isBefore = true, isAllowed = true): Read {
  const got: unknown[] = [];
  const marks: unknown[] = [];
  const byLibrary: string[] = [];
  const callback = (_: unknown, message: ReceivedMessage): void => {
    try {
      const arrival = arrivalOf(message, 42, Boolean(message.reply));
      got.push([message.subject, Buffer.from(arrival.bytes).toString(), arrival.label]);
      marks.push({ ...arrival.notes, client: firstOf(fieldsIn(message)[clientHeaderName]) });
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      got.push(error.message);
    }
  };
  const parser = new Parser({
    push: (event) => {
      const { kind, msg, data } = event as ParserEvent;
      if (msg === undefined || data === undefined) got.push(kind);
      else callback(null, new MsgImpl(msg, data, undefined as never));
    },
  });
  const subscriptions = new Map([[subscription, { callback }]]);
  if (isAllowed) subscriptions.forEach(allowShortMessages);
  const connection = { protocol: { parser, subscriptions } } as unknown as NatsConnection;
  if (isBefore) {
    interceptParser(connection, (library) => {
      const parse = (bytes: Buffer): void => {
        byLibrary.push(bytes.toString());
        library.parse(bytes);
      };
      return new ShortMessageParser({ ...library, parse });
    });
  }
  for (const piece of pieces) parser.parse(Buffer.from(piece, "latin1"));
  return { got, marks, byLibrary };
}

test.each([true, false])("an id with the hash of another topic is ignored (%s)", (isBefore) => {
  const hashed = (hash: string) => `${id.slice(0, -2)}Plexo-Topic-Hash: ${hash}\r\n\r\n`;
  const { got, byLibrary } = read(
    [framed(hashed("0000002a"), "own") + framed(hashed("0000002b"), "copied")],
    isBefore,
  );
  expect(got).toEqual([
    ["a.B.json", "own", label],
    ["a.B.json", "copied", undefined],
  ]);
  expect(byLibrary).toEqual([]);
});

test("whole messages with an id are read without the library", () => {
  const { got, byLibrary } = read([framed(id, "one") + framed(id, ""), framed(id, "three")]);
  expect(got).toEqual(["one", "", "three"].map((payload) => ["a.B.json", payload, label]));
  expect(byLibrary).toEqual([]);
});

test("the library completes a message that it has begun, and reads no further ones", () => {
  const [first, second] = [framed(id, "one"), framed(id, "two")];
  const { got, byLibrary } = read([first.slice(0, 40), first.slice(40) + second]);
  expect(got).toHaveLength(2);
  expect(byLibrary.join("")).toBe(first);
});

const allMarks: Required<Marks> = {
  trace: {
    traceparent: `00-${"1".repeat(32)}-${"2".repeat(16)}-01`,
    tracestate: "a=1",
    baggage: "b=2",
  },
  sentAtMs: 1_700_000_000_123,
  call: Uint8Array.of(1, 2),
  key: "tank ü",
  staleAfterMs: 5_000,
  version: Number.MAX_SAFE_INTEGER,
  schemaId: "0123456789abcdef",
  schemaRecord: '{"type": "object"}',
  client: "me",
};
const fullBlock = new TextDecoder().decode(
  new HeaderWriter().write({
    label: { ...label, hops: 4 },
    topicHash: 42,
    marks: allMarks,
    messageId: "x",
  }),
);

test("every header that plexo writes is read without the library", () => {
  expect(read([framed(fullBlock, "one")])).toEqual({
    got: [["a.B.json", "one", label]],
    marks: [{ ...allMarks, isRequest: false }],
    byLibrary: [],
  });
});

test("the library reads the messages of its own subscriptions", () => {
  const sent = [framed(id, "one"), framed(fullBlock, "two")];
  expect(read(sent, true, false).byLibrary).toEqual(sent);
});

test("a header name that the library rejects costs only its own message", () => {
  const malformed = fullBlock.replace("Plexo-Key", "Plexo Key");
  expect(read([framed(malformed, "one") + framed(id, "two")]).got).toEqual([
    "the headers of a NATS message are malformed",
    ["a.B.json", "two", label],
  ]);
});

/** Header blocks in any order and spelling, with repeated headers, and with damage at any place. */
function blocks(): fc.Arbitrary<string> {
  const lines = fullBlock.split("\r\n").slice(1, -2);
  const unusual = fc.constantFrom(
    "plexo-key:other  ",
    "Plexo-Key:",
    "BAGGAGE: c=3",
    "Plexo-Attempts: 2",
    "Plexo-Topic-Hash: 0000002b",
    "Plexo-Id: ",
    "__proto__: x",
    "no colon",
    ": no name",
  );
  const [idLine = "", hashLine = ""] = lines.slice(-2);
  const endings = fc.constantFrom<string[]>(
    [idLine, hashLine],
    [idLine, hashLine, "Plexo-Schema: fedcba9876543210"],
    [idLine, "Plexo-Topic-Hash: 0000002b"],
  );
  const usual = fc.oneof(
    fc.shuffledSubarray(lines, { minLength: 6 }),
    fc.tuple(fc.subarray(lines.slice(0, -2)), endings).map((parts) => parts.flat()),
  );
  const whole = fc
    .tuple(fc.array(unusual, { maxLength: 2 }), usual)
    .map((parts) => ["NATS/1.0", ...parts.flat(), "", ""].join("\r\n"));
  const damage = fc.constantFrom(
    "",
    " ",
    "\t",
    "\r",
    "\n",
    "\r\n",
    ":",
    "\0",
    "\xa0",
    "\xc3\xbc",
    "G",
  );
  const damaged = fc
    .tuple(fc.oneof(whole, fc.constant(id)), fc.nat(), fc.nat(2), damage)
    .map(([block, place, count, text]) => {
      const at = place % block.length;
      return block.slice(0, at) + text + block.slice(at + count);
    });
  return fc.oneof(whole, damaged);
}

function expectSameAsLibrary(pieces: readonly string[]): Read {
  const [fast, library] = [read(pieces), read(pieces, false)];
  expect([fast.got, fast.marks]).toEqual([library.got, library.marks]);
  return fast;
}

test("for any headers, the result is the same as with the library alone", () => {
  let fastCount = 0;
  const property = fc.property(blocks(), (block) => {
    if (expectSameAsLibrary([framed(block, "one")]).byLibrary.length === 0) fastCount += 1;
  });
  fc.assert(property, { numRuns: 500 });
  expect(fastCount).toBeGreaterThan(50);
});

test("wherever a message is split, the next one is read without the library", () => {
  const sent = framed(fullBlock, "one");
  for (let at = 1; at < sent.length; at++) {
    const { byLibrary } = expectSameAsLibrary([sent.slice(0, at), sent.slice(at) + sent]);
    expect(byLibrary.join("")).toBe(sent);
  }
});

test("for any bytes, in any pieces, the result is the same as with the library alone", () => {
  const other = "NATS/1.0\r\nPlexo-Ix: 0000000100000002000000000000000304\r\n\r\n";
  const payload = fc.oneof(fc.string({ unit: "binary-ascii" }), fc.constant("\r\n".repeat(20)));
  const message = fc
    .tuple(
      fc.oneof(blocks(), fc.constantFrom(id, id, id, other, "", "NATS/1.0\r\nX: y\r\n\r\n")),
      payload,
    )
    .map(([headers, text]) => framed(headers, text));
  const answerable = payload.map((text) => framed(id, text, "58 "));
  const sent = fc.array(
    fc.oneof(message, message, answerable, fc.constantFrom("PING\r\n", "+OK\r\n")),
  );
  fc.assert(
    fc.property(sent, fc.array(fc.nat(1_000)), (parts, lengths) => {
      let rest = parts.join("");
      const pieces = lengths.map((length) => {
        const piece = rest.slice(0, length);
        rest = rest.slice(length);
        return piece;
      });
      pieces.push(rest);
      expectSameAsLibrary(pieces);
    }),
  );
});
