import { describe, expect, test } from "vitest";
import {
  CurveEnd,
  clientBy,
  clientKey,
  converse,
  cryptoWith,
  keyOf,
  realCrypto,
  serverBy,
  serverKey,
  serverSecretKey,
} from "../../../test/support/zmtp/curve.ts";
import {
  bytesOf,
  captured,
  greeting31,
  hexOf,
  slices,
  textHex,
} from "../../../test/support/zmtp/recorder.ts";
import { PeerError } from "../../util/errors.ts";
import { encodeCommand } from "./command.ts";
import { LongNonceBox, sharedKey } from "./curve-box.ts";
import { CurveClient } from "./curve-client.ts";
import { encodeGreeting } from "./greeting.ts";
import type { Mechanism, MechanismFactory } from "./mechanism.ts";

describe("RFC 26 with libzmq 4.3.4, recorded", () => {
  test.each([1, 7, 64, 100_000])("a plexo client understands its server (every %i)", (cut) => {
    const client = new CurveEnd({
      socketType: "SUB",
      mechanism: clientBy(cryptoWith(keyOf(0x33))),
    });
    client.session.start(0);
    const stream = captured("zmtp-curve-to-libzmq-server.json", "listener->connector");
    for (const piece of slices(stream, [cut])) client.receive(piece);
    expect(client.error).toBeUndefined();
    const message = [
      { kind: "frame", body: textHex("topic"), more: true },
      { kind: "frame", body: textHex("enc"), more: false },
    ];
    expect(client.noted).toEqual([
      expect.objectContaining({
        kind: "ready",
        peer: expect.objectContaining({ socketType: "PUB" }),
      }),
      ...message,
      ...message,
    ]);
  });

  test("a plexo server understands its client", () => {
    const server = new CurveEnd({
      socketType: "PUB",
      mechanism: serverBy(cryptoWith(keyOf(0x44))),
    });
    server.session.start(0);
    const stream = captured("zmtp-curve-from-libzmq-client.json", "connector->listener");
    const helloEnd = 64 + 202;
    server.receive(stream.slice(0, helloEnd));
    // It brings the cookie of the server it was recorded with, which stands in the clear.
    const cookieAt = helloEnd + 9 + 9;
    const rest = stream.slice(helloEnd);
    rest.set(
      cookieOf(server, stream.subarray(64 + 2 + 6 + 74, 64 + 2 + 6 + 106)),
      cookieAt - helloEnd,
    );
    server.receive(rest);
    expect(server.error).toBeUndefined();
    expect(server.noted).toEqual([
      expect.objectContaining({
        kind: "ready",
        peer: expect.objectContaining({ socketType: "SUB" }),
      }),
      { kind: "subscribe", prefix: textHex("topic") },
    ]);
  });
});

const ours = { version: "1", instanceId: "abc" };
const curveGreeting = encodeGreeting("CURVE");

function endBy(mechanism: MechanismFactory, plexo = ours): CurveEnd {
  return new CurveEnd({ socketType: "PAIR", mechanism, plexo });
}

/** Both ends, after all that they had to say. */
function met(
  client = endBy(clientBy()),
  server = endBy(serverBy()),
): { readonly client: CurveEnd; readonly server: CurveEnd } {
  converse(client, server);
  return { client, server };
}

/** A server that has a client's greeting and these commands, and what it says to the last of them. */
function serverTold(...commands: readonly Uint8Array[]): { server: CurveEnd; answer: string } {
  const server = endBy(serverBy());
  server.session.start(0);
  for (const chunk of [curveGreeting, ...commands]) {
    server.sentChunks.length = 0;
    server.receive(chunk.slice());
  }
  return { server, answer: hexOf(Buffer.concat(server.sentChunks)) };
}

/**
 * What a client sends: its greeting in two parts, HELLO and INITIATE.
 * @param tamper Makes of each what the server gets.
 */
function sentBy(
  client: CurveEnd,
  server: CurveEnd,
  tamper = (chunk: Uint8Array, _index: number): Uint8Array => chunk,
): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  client.session.start(0);
  server.session.start(0);
  while (client.sentChunks.length + server.sentChunks.length > 0) {
    for (const chunk of client.sentChunks.splice(0)) {
      server.receive(tamper(chunk.slice(), chunks.length));
      chunks.push(chunk);
    }
    for (const chunk of server.sentChunks.splice(0)) client.receive(chunk);
  }
  return chunks;
}

function withByte(bytes: Uint8Array, at: number, change: number): Uint8Array {
  const changed = bytes.slice();
  changed[at] = (changed[at] ?? 0) ^ change;
  return changed;
}

describe("RFC 26, between two plexo ends", () => {
  test("both know each other by metadata that nobody else can read", () => {
    const client = endBy(clientBy());
    const server = endBy(serverBy(), { version: "1", instanceId: "def" });
    const chunks = sentBy(client, server);
    expect(client.session.peer?.plexo?.instanceId).toBe("def");
    expect(server.session.peer?.plexo?.instanceId).toBe("abc");
    expect(hexOf(Buffer.concat(chunks))).not.toContain(textHex("X-Plexo"));
  });

  test("HELLO has 200 bytes, more than WELCOME, so that it cannot be used for amplification", () => {
    const [, , hello] = sentBy(endBy(clientBy()), endBy(serverBy()));
    expect(hello).toHaveLength(202);
    expect(hexOf(hello as Uint8Array)).toMatch(/^04c80548454c4c4f0100(00){72}/);
    const { answer } = serverTold(hello as Uint8Array);
    expect(answer).toMatch(/^04a80757454c434f4d45/);
    expect(answer).toHaveLength(2 * 170);
  });

  test("a waiting peer is let in by READY from a server, or by INITIATE from a client", () => {
    for (const [mechanism, other] of [
      [serverBy(), clientBy()],
      [clientBy(), serverBy()],
    ] as const) {
      const host = new CurveEnd({ socketType: "PAIR", mechanism, admission: "by owner" });
      const guest = endBy(other);
      converse(host, guest);
      expect(host.noted).toMatchObject([{ kind: "knocks" }]);
      expect(guest.noted).toEqual([]);
      host.session.admit(0);
      converse(host, guest);
      expect([host, guest].map(({ session }) => session.state)).toEqual(["traffic", "traffic"]);
    }
  });
});

describe("RFC 26, a server refuses", () => {
  const other = keyOf(0x55);

  test("a client whose key is not allowed, and tells it only a status", () => {
    const { client, server } = met(endBy(clientBy()), endBy(serverBy(realCrypto, other)));
    expect(server.error).toEqual(new PeerError("this client is not allowed"));
    expect(client.error).toMatchObject({ details: { reason: "400" } });
  });

  test("a foreign client whose key is not allowed, without an answer, so that it comes back", () => {
    const foreign = new CurveEnd({ socketType: "PAIR", mechanism: clientBy() });
    const { server } = met(foreign, endBy(serverBy(realCrypto, other)));
    expect(server.error).toEqual(new PeerError("this client is not allowed"));
    expect(foreign.error).toBeUndefined();
  });

  test("a second INITIATE, because the key of the cookie is forgotten", () => {
    let mechanism: Mechanism | undefined;
    const server = endBy((own) => {
      mechanism = serverBy()(own);
      return mechanism;
    });
    const initiate = sentBy(endBy(clientBy()), server).at(-1) as Uint8Array;
    expect(server.session.state).toBe("traffic");
    expect(() => mechanism?.receive("INITIATE", initiate.subarray(18))).toThrow("HELLO expected");
  });

  test("nobody without saying in its greeting that it is the server", () => {
    const ends = [endBy(serverBy()), endBy(clientBy())];
    for (const end of ends) {
      end.session.start(0);
      end.receive(curveGreeting.slice());
    }
    const greetings = ends.map(({ sentChunks }) => Buffer.concat(sentChunks).subarray(0, 64));
    expect(greetings.map((greeting) => greeting[32])).toEqual([1, 0]);
  });

  test("a client with a wrong server key, without an answer", () => {
    const { client, server } = met(endBy(clientBy(realCrypto, realCrypto.publicKeyOf(other))));
    expect(server.error).toMatchObject({
      message: expect.stringContaining("HELLO cannot be decrypted"),
    });
    expect(client.noted).toEqual([]);
    expect(client.error).toBeUndefined();
    expect(client.session.end()?.message).toContain(
      "before its WELCOME arrived: perhaps its public key",
    );
  });

  test("a client that shows the allowed key of somebody else", () => {
    const thief: MechanismFactory = (own) =>
      new CurveClient(realCrypto, { secretKey: other, publicKey: clientKey, serverKey }, own);
    const { client, server } = met(endBy(thief));
    expect(server.error).toMatchObject({ message: expect.stringContaining("has not proved") });
    expect(client.error).toBeUndefined();
  });

  test("messages of a client that are repeated on another connection", () => {
    const [, , hello, initiate] = sentBy(endBy(clientBy()), endBy(serverBy()));
    const { server, answer } = serverTold(hello as Uint8Array, initiate as Uint8Array);
    expect(server.error).toMatchObject({ message: expect.stringContaining("the wrong cookie") });
    expect(answer).toBe("");
  });

  const [, , hello = new Uint8Array(0)] = sentBy(endBy(clientBy()), endBy(serverBy()));
  test.each([
    ["HELLO of another version", withByte(hello, 8, 3), "version 2"],
    [
      "HELLO that is too short",
      encodeCommand("HELLO", hello.subarray(8, 100)),
      "HELLO of 92 bytes",
    ],
    ["HELLO with a changed signature", withByte(hello, 201, 1), "HELLO cannot be decrypted"],
    ["HELLO with nonce 0", withByte(hello, 8 + 113, 1), "not greater than the one before"],
    ["a key that fits every key", withZeros(hello, 8 + 74, 32), "the peer's public key is invalid"],
    ["INITIATE before HELLO", encodeCommand("INITIATE", hello.subarray(8)), "HELLO expected"],
    ["READY of NULL", encodeCommand("READY", new Uint8Array(0)), "HELLO expected"],
  ])("%s, without an answer", (_, command, message) => {
    const { server, answer } = serverTold(command);
    expect(server.error).toBeInstanceOf(PeerError);
    expect(server.error).toMatchObject({ message: expect.stringContaining(message) });
    expect(answer).toBe("");
  });

  test("an INITIATE that ends too early: within the cookie, the nonce or the box", () => {
    const dataAt = 18;
    for (const byteCount of [...Array(18).keys(), 95, 96, 101, 104, 119, 120, 250]) {
      const server = endBy(serverBy());
      sentBy(endBy(clientBy()), server, (chunk, place) =>
        place === 3 ? encodeCommand("INITIATE", chunk.subarray(dataAt, dataAt + byteCount)) : chunk,
      );
      expect([byteCount, server.error]).toEqual([byteCount, expect.any(PeerError)]);
    }
  });

  test("more properties than the general limit", () => {
    const many = Buffer.concat(
      Array.from({ length: 65 }, (__, index) =>
        Buffer.from(`\x02${String(index).padStart(2, "0")}\0\0\0\0`),
      ),
    );
    const chatty: MechanismFactory = (own) =>
      clientBy()({ ...own, metadata: new Uint8Array(many) });
    const { server } = met(endBy(chatty));
    expect(server.error).toMatchObject({ message: "over 64 properties; no more are accepted" });
  });

  test("a handshake with any changed byte", () => {
    const commands = sentBy(endBy(clientBy()), endBy(serverBy())).slice(2);
    expect(commands).toHaveLength(2);
    for (const [index, command] of commands.entries()) {
      for (let at = 0; at < command.length; at += 7) {
        // Nobody looks at the padding of HELLO, nor at the minor version.
        if (index === 0 && at >= 9 && at < 82) continue;
        const server = endBy(serverBy());
        sentBy(endBy(clientBy()), server, (chunk, place) =>
          place === index + 2 ? withByte(chunk, at, 0x10) : chunk,
        );
        expect([index, at, server.noted]).toEqual([index, at, []]);
      }
    }
  });
});

describe("RFC 26, MESSAGE", () => {
  function sealed(...frames: readonly string[]): { server: CurveEnd; chunks: Uint8Array[] } {
    const { client, server } = met();
    server.noted.length = 0;
    for (const frame of frames) client.send(bytesOf(frame));
    return { server, chunks: client.sentChunks.splice(0) };
  }

  test("MORE and COMMAND are encrypted, so that all frames look the same", () => {
    const { server, chunks } = sealed("0103616263", "0000", "04080450494e47000078");
    expect(chunks.map((chunk) => hexOf(chunk.subarray(0, 10)))).toEqual([
      "0024074d455353414745",
      "0021074d455353414745",
      "0029074d455353414745",
    ]);
    for (const chunk of chunks) server.receive(chunk);
    expect(server.noted).toEqual([
      { kind: "frame", body: "616263", more: true },
      { kind: "frame", body: "", more: false },
      { kind: "ping", context: "78" },
    ]);
  });

  test.each([
    ["sent again", (one: Uint8Array) => [one, one], "it was replayed"],
    [
      "left out of their order",
      (one: Uint8Array, two: Uint8Array) => [two, one],
      "it was replayed",
    ],
    ["changed", (one: Uint8Array) => [withByte(one, 30, 1)], "was changed on its way"],
    ["in the clear", () => [bytesOf("0003616263")], "a frame is not encrypted"],
    [
      "cut",
      (one: Uint8Array) => [withByte(one.subarray(0, 22), 1, 0x24 ^ 0x14)],
      "is not encrypted",
    ],
  ])("frames that are %s end the connection", (_, tamper, message) => {
    const { server, chunks } = sealed("0003616263", "0003646566");
    const [one, two] = chunks as [Uint8Array, Uint8Array];
    for (const chunk of tamper(one.slice(), two.slice())) server.receive(chunk.slice());
    expect(server.error).toBeInstanceOf(PeerError);
    expect(server.error).toMatchObject({ message: expect.stringContaining(message) });
    expect(server.session.state).toBe("closed");
  });
});

test("two clients, or an end without CURVE, get an error with the reason", () => {
  const clients = met(endBy(clientBy()), endBy(clientBy()));
  expect(clients.server.error).toMatchObject({
    message:
      "command HELLO in the CURVE handshake, WELCOME expected: both ends are clients, and one has to be the server",
  });
  const server = endBy(serverBy());
  server.session.start(0);
  server.receive(bytesOf(greeting31));
  expect(server.error).toMatchObject({
    message: 'the peer uses security mechanism "NULL", this end "CURVE"; use the same at both ends',
  });
});

function withZeros(bytes: Uint8Array, at: number, count: number): Uint8Array {
  return bytes.slice().fill(0, at, at + count);
}

/** What a server has in its WELCOME for a client whose short-term key is given. */
function cookieOf(server: CurveEnd, clientShortKey: Uint8Array): Uint8Array {
  const welcome = server.sentChunks.at(-1) as Uint8Array;
  const key = sharedKey(realCrypto, serverSecretKey, clientShortKey);
  const content = new LongNonceBox(realCrypto, key, "WELCOME-").open(welcome.subarray(2 + 8));
  return (content as Uint8Array).subarray(32);
}
