import { MsgImpl, type NatsConnection, Parser, type ParserEvent } from "@nats-io/transport-node";
import fc from "fast-check";
import { expect, test } from "vitest";
import { arrivalOf, type ReceivedMessage } from "./headers.ts";
import { interceptParser } from "./library-internals.ts";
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
  /** What the library has read. */
  readonly byLibrary: string[];
}

/** Has the client library read what comes in `pieces`, with the fast path before it or without. */
function read(pieces: readonly string[], isBefore = true): Read {
  const got: unknown[] = [];
  const byLibrary: string[] = [];
  const callback = (_: unknown, message: ReceivedMessage): void => {
    const arrival = arrivalOf(message, 42);
    got.push([message.subject, Buffer.from(arrival.bytes).toString(), arrival.label]);
  };
  const parser = new Parser({
    push: (event) => {
      const { kind, msg, data } = event as ParserEvent;
      if (msg === undefined || data === undefined) got.push(kind);
      else callback(null, new MsgImpl(msg, data, undefined as never));
    },
  });
  const subscriptions = new Map([[subscription, { callback }]]);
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
  for (const piece of pieces) parser.parse(Buffer.from(piece));
  return { got, byLibrary };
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

test("for any bytes, in any pieces, the result is the same as with the library alone", () => {
  const other = "NATS/1.0\r\nPlexo-Ix: 0000000100000002000000000000000304\r\n\r\n";
  const payload = fc.oneof(fc.string({ unit: "binary-ascii" }), fc.constant("\r\n".repeat(20)));
  const message = fc
    .tuple(fc.constantFrom(id, id, id, other, "", "NATS/1.0\r\nX: y\r\n\r\n"), payload)
    .map(([headers, text]) => framed(headers, text));
  const answerable = payload.map((text) => framed(id, text, "58 "));
  const sent = fc.array(
    fc.oneof(message, message, answerable, fc.constantFrom("PING\r\n", "+OK\r\n")),
  );
  fc.assert(
    fc.property(sent, fc.array(fc.nat(400)), (parts, lengths) => {
      let rest = parts.join("");
      const pieces = lengths.map((length) => {
        const piece = rest.slice(0, length);
        rest = rest.slice(length);
        return piece;
      });
      pieces.push(rest);
      expect(read(pieces).got).toEqual(read(pieces, false).got);
    }),
  );
});
