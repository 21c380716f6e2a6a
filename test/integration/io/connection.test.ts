import { readFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ConnectionOptions } from "../../../src/io/connection.ts";
import { type Listener, listen } from "../../../src/io/listener.ts";
import { until } from "../../../src/testing/until.ts";
import { PeerError, TransportError } from "../../../src/util/errors.ts";
import { allNeed } from "../../support/platform.ts";
import { uncaughtExceptions } from "../../support/uncaught.ts";
import { Accepted, Owner, WirePeer } from "../../support/zmtp/endpoints.ts";
import { ManualClock } from "../../support/zmtp/manual-clock.ts";
import {
  bytesOf,
  greeting31,
  readyOfOurs,
  readyPair,
  textHex,
} from "../../support/zmtp/recorder.ts";

const anyPort = { host: "127.0.0.1", port: 0 };
const handshakeBytes = greeting31.length / 2 + readyPair.length / 2;
const heartbeat = { intervalMs: 500, timeoutMs: 800, ttlMs: 0 };

let clock: ManualClock;
let listener: Listener | undefined;
let peer: WirePeer;

beforeEach(() => {
  clock = new ManualClock();
});

afterEach(async () => {
  void listener?.close();
  peer.socket.destroy();
  await peer.closed;
  await nextTurn();
});

/** A connection that a bare socket has made to a listener. */
async function accepted(options: Partial<ConnectionOptions> = {}): Promise<Accepted> {
  const owner = new Owner();
  listener = await listen(anyPort, { socketType: "PAIR", ...options }, owner, clock);
  peer = await WirePeer.connect(listener.address);
  return owner.accepted.take();
}

/** The same with the handshake done. */
async function ready(
  options: Partial<ConnectionOptions> = {},
  readyFrame = readyPair,
): Promise<Accepted> {
  const end = await accepted(options);
  peer.send(greeting31 + readyFrame);
  await peer.receive(handshakeBytes);
  expect(await end.events.take()).toBe("ready PAIR");
  return end;
}

describe("Connection, traffic", () => {
  test("the handshake is made, then frames go both ways", async () => {
    const end = await ready();
    peer.send("000155" + "01020102" + "0000");
    expect(await end.events.take()).toBe("frame 55");
    expect(await end.events.take()).toBe("frame 0102 more");
    expect(await end.events.take()).toBe("frame ");
    end.send(bytesOf("aa"), bytesOf("bbcc"));
    expect(await peer.receive(7)).toBe("0101aa" + "0002bbcc");
  });

  test("bodies are plain Uint8Arrays, not Buffers", async () => {
    const end = await ready();
    const bodies: Uint8Array[] = [];
    end.frame = (body) => {
      bodies.push(body.bytes);
      end.events.put("frame");
    };
    peer.send("000155");
    await end.events.take();
    expect(bodies[0]?.constructor).toBe(Uint8Array);
  });

  test("a PING is answered, and one of this end is sent at once with the owner's context", async () => {
    const end = await ready();
    peer.send(`040a0450494e470000${textHex("abc")}`);
    expect(await end.events.take()).toBe(`ping ${textHex("abc")}`);
    expect(await peer.receive(10)).toBe(`040804504f4e47${textHex("abc")}`);
    end.context = bytesOf("0102");
    end.connection.ping();
    expect(await peer.receive(11)).toBe("04090450494e4700000102");
    peer.send("040704504f4e470102");
    expect(await end.events.take()).toBe("pong 0102");
  });

  test("if it is paused within a chunk, it delivers nothing more until resumed", async () => {
    const end = await ready();
    end.onFrame = () => end.connection.pause();
    peer.send("000101" + "000102");
    expect(await end.events.take()).toBe("frame 01");
    peer.send("000103");
    await quiet();
    expect(end.events.left).toEqual([]);
    end.connection.resume();
    expect(await end.events.take()).toBe("frame 02");
    end.connection.resume();
    expect(await end.events.take()).toBe("frame 03");
  });

  test("bytes read while paused are delivered when the peer ends, paused or not", async () => {
    const end = await ready();
    end.onFrame = () => end.connection.pause();
    peer.send("000101" + "000102" + "000103");
    expect(await end.events.take()).toBe("frame 01");
    peer.socket.end();
    expect(await end.events.take()).toBe("frame 02");
    expect(await end.events.take()).toBe("frame 03");
    expect(await end.events.take()).toBe("closed");
  });

  test("bytes read while paused may break a rule, which then is the reason of the end", async () => {
    const end = await ready();
    end.onFrame = () => end.connection.pause();
    peer.send("000101" + "0800");
    expect(await end.events.take()).toBe("frame 01");
    peer.socket.end();
    expect(await end.events.take()).toMatch(/^closed: /);
    expect(end.reason).toBeInstanceOf(PeerError);
  });

  test("while paused it does not read, and the peer's messages wait in the peer's system", async () => {
    const end = await ready();
    end.connection.pause();
    end.frame = (body) => end.events.put(`${body.byteCount}`);
    const frame = Buffer.concat([bytesOf("020000000000100000"), Buffer.alloc(1_048_576)]);
    for (let count = 0; count < 32; count++) peer.socket.write(frame);
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    expect(peer.socket.writableLength).toBeGreaterThan(16 * 1_048_576);
    end.connection.resume();
    for (let count = 0; count < 32; count++) expect(await end.events.take()).toBe("1048576");
  });

  test("it becomes unwritable if the peer does not read, and writable again when it reads", async () => {
    const end = await ready({ sendHighWaterBytes: 100_000 });
    peer.socket.pause();
    const body = new Uint8Array(60_000).fill(1);
    let sent = 0;
    for (; (end.output?.writable ?? false) || end.connection.pendingBytes < 100_000; sent++) {
      end.send(body);
      await nextTurn();
    }
    expect(end.output?.writable).toBe(false);
    peer.socket.resume();
    expect(await end.events.take()).toBe("writable");
    expect((await peer.receive(sent * 60_009)).length).toBe(sent * 60_009 * 2);
    // On Windows the last write completes after the peer has read it.
    await expect.poll(() => end.connection.pendingBytes).toBe(0);
  });
});

describe("Connection, a peer that the owner lets in", () => {
  const byOwner = { admission: "by owner" } as const;
  const greetingBytes = greeting31.length / 2;

  test("gets READY and is heard only when it is let in", async () => {
    const end = await accepted(byOwner);
    peer.send(`${greeting31 + readyPair}000155`);
    expect(await end.events.take()).toBe("knocks unknown");
    expect(await end.events.take()).toBe("knocks PAIR");
    await peer.receive(greetingBytes);
    await quiet();
    expect([peer.rest, end.events.left]).toEqual(["", []]);
    end.connection.admit();
    expect(await end.events.take()).toBe("ready PAIR");
    expect(await end.events.take()).toBe("frame 55");
    expect(await peer.receive(handshakeBytes - greetingBytes)).toBe(readyPair);
    peer.send("000166");
    expect(await end.events.take()).toBe("frame 66");
  });

  test("is not read before that, and its messages wait in its own system", async () => {
    const end = await accepted(byOwner);
    end.frame = (body) => end.events.put(`${body.byteCount}`);
    peer.send(greeting31 + readyPair);
    const frame = Buffer.concat([bytesOf("020000000000100000"), Buffer.alloc(1_048_576)]);
    for (let count = 0; count < 32; count++) peer.socket.write(frame);
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    expect(peer.socket.writableLength).toBeGreaterThan(16 * 1_048_576);
    expect(end.connection.receivedBytes).toBeLessThan(1_048_576);
    end.connection.admit();
    for (const event of ["knocks unknown", "knocks PAIR", "ready PAIR"]) {
      expect(await end.events.take()).toBe(event);
    }
    for (let count = 0; count < 32; count++) expect(await end.events.take()).toBe("1048576");
  });

  test("may be refused instead; its end is noticed even if it has sent more", async () => {
    const end = await accepted(byOwner);
    peer.send(`${greeting31 + readyPair}${"000101".repeat(10_000)}`);
    expect(await end.events.take()).toBe("knocks unknown");
    expect(await end.events.take()).toBe("knocks PAIR");
    end.connection.refuse("taken");
    await peer.ended;
    expect(peer.rest.length / 2).toBe(greetingBytes);
    peer.socket.end();
    expect(await end.events.take()).toBe("closed");
  });

  test("is given up when the time for the handshake is over", async () => {
    const end = await accepted({ ...byOwner, handshakeTimeoutMs: 700 });
    peer.send(greeting31 + readyPair);
    expect(await end.events.take()).toBe("knocks unknown");
    expect(await end.events.take()).toBe("knocks PAIR");
    clock.advance(700);
    expect(await end.events.take()).toBe(
      "closed: the peer's handshake timed out after 700 ms, before it was admitted",
    );
  });
});

describe("Connection, errors of the peer", () => {
  test("the connection ends with the PeerError as its reason", async () => {
    const end = await ready();
    peer.send("000101" + "0800" + "000102");
    expect(await end.events.take()).toBe("frame 01");
    await peer.ended;
    peer.socket.end();
    expect(await end.events.take()).toMatch(/^closed: frame flags 0x08/);
    expect(end.reason).toBeInstanceOf(PeerError);
    expect(peer.rest).toBe("");
  });

  test("a plexo peer is told the reason before, even if it is still sending", async () => {
    const end = await ready({}, readyOfOurs);
    peer.send(`0800${"00".repeat(300_000)}`);
    await peer.ended;
    peer.socket.end();
    await end.events.take();
    expect(Buffer.from(peer.rest, "hex").toString("latin1")).toMatch(/ERROR.frame_flags_0x08/s);
  });

  test("a peer that then does not end the connection has a second to do so", async () => {
    const end = await accepted();
    peer.send("00");
    await peer.ended;
    clock.advance(999);
    await quiet();
    expect(end.events.left).toEqual([]);
    clock.advance(1);
    expect(await end.events.take()).toMatch(/^closed: greeting begins with 0x00/);
  });

  test("a plexo peer that the owner refuses is told the owner's reason", async () => {
    const end = await ready({}, readyOfOurs);
    end.connection.refuse("taken");
    await peer.ended;
    expect(peer.rest).toBe(`040c054552524f5205${textHex("taken")}`);
    peer.socket.end();
    expect(await end.events.take()).toBe("closed");
  });

  test("the end of a peer that was refused while paused is still noticed", async () => {
    const end = await ready();
    end.connection.pause();
    peer.send("000101".repeat(10_000));
    end.connection.refuse("taken");
    await peer.ended;
    peer.socket.end();
    expect(await end.events.take()).toBe("closed");
  });

  test("an error of the owner is not swallowed, and the connection is destroyed", async () => {
    const end = await ready();
    end.onFrame = () => {
      throw new RangeError("of the owner");
    };
    const thrown = uncaughtExceptions();
    peer.send("000101");
    await until("it is thrown", () => thrown.length > 0);
    expect(thrown).toEqual([new RangeError("of the owner")]);
    expect(await end.events.take()).toBe("frame 01");
    expect(await end.events.take()).toBe("closed");
  });
});

describe("Connection, ends", () => {
  test("a proper end of the peer has no reason, and pending bytes are sent before", async () => {
    const end = await ready();
    peer.socket.pause();
    const body = new Uint8Array(8_000_000).fill(1);
    end.send(body);
    peer.socket.end();
    peer.socket.resume();
    expect((await peer.receive(8_000_009)).length).toBe(16_000_018);
    expect(await end.events.take()).toBe("closed");
    expect(end.reason).toBeUndefined();
  });

  test("a reset is a proper end", async () => {
    const end = await ready();
    peer.socket.resetAndDestroy();
    expect(await end.events.take()).toBe("closed");
  });

  test("an end within a frame is not a proper end", async () => {
    const end = await ready();
    peer.send("000501");
    peer.socket.end();
    expect(await end.events.take()).toBe(
      "closed: the peer ended the connection within a frame, after 3 of 7 bytes",
    );
    expect(end.reason).toBeInstanceOf(TransportError);
  });

  test("an end during the handshake is not a proper end", async () => {
    const end = await accepted();
    peer.socket.end();
    expect(await end.events.take()).toMatch(/^closed: the peer ended .* before it sent anything/);
  });

  test("neither is a reset", async () => {
    const end = await accepted();
    peer.send(greeting31);
    await peer.receive(handshakeBytes);
    peer.socket.resetAndDestroy();
    expect(await end.events.take()).toMatch(/^closed: the peer ended .* before its READY/);
  });

  test("end sends pending bytes, and delivers incoming ones until the peer has ended, too", async () => {
    const end = await ready();
    end.send(bytesOf("aa"));
    end.connection.end(10_000);
    expect(await peer.receive(3)).toBe("0001aa");
    await peer.ended;
    expect(end.output?.writable).toBe(false);
    peer.send("000155");
    expect(await end.events.take()).toBe("frame 55");
    peer.socket.end();
    expect(await end.events.take()).toBe("closed");
  });

  test("end waits for a peer that does not read, but not longer than the linger time", async () => {
    const end = await ready();
    peer.socket.pause();
    end.send(new Uint8Array(16_000_000));
    end.connection.end(5_000);
    clock.advance(4_999);
    await quiet();
    expect(end.events.left).toEqual([]);
    clock.advance(1);
    expect(await end.events.take()).toMatch(
      /^closed: the connection ended with \d+ bytes unsent: the peer does not read/,
    );
    expect(end.reason?.details["pendingBytes"]).toBeGreaterThan(1_000_000);
  });

  test("of two calls of end, the one with the earlier limit applies", async () => {
    const end = await ready();
    end.connection.end(1_000);
    end.connection.end(5_000);
    end.connection.end(300);
    clock.advance(299);
    await quiet();
    expect(end.events.left).toEqual([]);
    clock.advance(1);
    expect(await end.events.take()).toBe("closed");
  });

  test("a peer that has ended can still receive pending bytes within the time of end", async () => {
    const end = await ready();
    peer.socket.pause();
    end.send(new Uint8Array(16_000_000));
    end.connection.end(5_000);
    peer.send("000155");
    peer.socket.end();
    expect(await end.events.take()).toBe("frame 55");
    await quiet();
    clock.advance(4_999);
    await quiet();
    expect(end.events.left).toEqual([]);
    peer.socket.resume();
    expect(await end.events.take()).toBe("closed");
    expect(end.reason).toBeUndefined();
  });

  test("end during the handshake is proper", async () => {
    const end = await accepted();
    end.connection.end(1_000);
    await peer.ended;
    peer.socket.end();
    expect(await end.events.take()).toBe("closed");
  });

  test("destroy ends it at once, and so does end(0)", async () => {
    for (const act of [
      (end: Accepted) => end.connection.destroy(),
      (end: Accepted) => end.connection.end(0),
    ]) {
      const end = await ready();
      act(end);
      expect(await end.events.take()).toBe("closed");
      await peer.ended;
      void listener?.close();
      peer.socket.destroy();
    }
  });

  test("`closed` comes once, and leaves no timer and no socket", async () => {
    // The listener of the previous test may still be closing.
    await nextTurn();
    await nextTurn();
    const before = process.getActiveResourcesInfo().filter((name) => name.startsWith("TCP"));
    const end = await ready({ heartbeat });
    end.connection.pause();
    end.connection.resume();
    peer.send("0800");
    end.connection.end(1_000);
    end.connection.destroy();
    await end.events.take();
    void listener?.close();
    peer.socket.destroy();
    await peer.closed;
    await nextTurn();
    end.connection.destroy();
    end.connection.ping();
    end.connection.resume();
    end.connection.end(0);
    await nextTurn();
    expect([clock.timerCount, end.events.left]).toEqual([0, []]);
    expect(process.getActiveResourcesInfo().filter((name) => name.startsWith("TCP"))).toEqual(
      before,
    );
  });
});

describe("Connection, unsent messages at its end", () => {
  const body = new Uint8Array(100_000);
  const frameByteCount = 9 + body.length;

  test("include those sent after it was destroyed", async () => {
    const end = await ready();
    end.connection.destroy();
    end.send(body);
    end.output?.flush();
    expect(await end.events.take()).toBe("closed");
    expect(end.connection.unsentBytes).toBe(frameByteCount);
  });

  test("include those sent after a reset that was not noticed yet", async () => {
    const end = await ready();
    peer.socket.resetAndDestroy();
    end.send(body);
    end.output?.flush();
    expect(await end.events.take()).toBe("closed");
    expect(end.connection.unsentBytes).toBe(frameByteCount);
  });

  test("include those under way when a peer that did not read resets it", async () => {
    const end = await ready();
    peer.socket.pause();
    for (let count = 0; count < 160; count++) end.send(body);
    await systemsAreFull(end);
    const { pendingBytes } = end.connection;
    peer.socket.resetAndDestroy();
    expect(await end.events.take()).toBe("closed");
    expect(pendingBytes).toBeGreaterThan(0);
    expect(end.connection.unsentBytes).toBe(pendingBytes);
  });
});

describe("Connection, time", () => {
  test("it ends if the handshake takes too long", async () => {
    const end = await accepted({ handshakeTimeoutMs: 700 });
    await peer.receive(11);
    clock.advance(700);
    expect(await end.events.take()).toMatch(
      /^closed: the peer's handshake timed out after 700 ms, before it sent anything/,
    );
    expect(end.reason).toBeInstanceOf(TransportError);
  });

  test("PINGs are sent on time, and silence ends it", async () => {
    const end = await ready({ heartbeat });
    clock.advance(500);
    expect(await peer.receive(9)).toBe("04070450494e470000");
    clock.advance(500);
    expect(await peer.receive(9)).toBe("04070450494e470000");
    clock.advance(299);
    await quiet();
    expect(end.events.left).toEqual([]);
    clock.advance(1);
    expect(await end.events.take()).toMatch(/^closed: nothing came from the peer for 1300 ms/);
  });

  test("while paused it sends PINGs every 500 ms, and an overdue one at once", async () => {
    const rare = { heartbeat: { ...heartbeat, intervalMs: 2_000 } };
    const end = await ready(rare, readyOfOurs);
    clock.advance(1_000);
    await quiet();
    expect(peer.rest).toBe("");
    end.connection.pause();
    clock.advance(0);
    expect(await peer.receive(9)).toBe("04070450494e470000");
    clock.advance(500);
    expect(await peer.receive(9)).toBe("04070450494e470000");
  });

  test("bytes that arrived during a long computation prevent the time-out", async () => {
    const end = await ready({ heartbeat });
    clock.advance(500);
    await peer.receive(9);
    // In the loop's turn to timers, which comes before the one to what has arrived.
    setTimeout(() => {
      peer.send("000155");
      clock.advance(800);
    });
    expect(await end.events.take()).toBe("frame 55");
    await quiet();
    expect(end.events.left).toEqual([]);
  });

  test("a peer that does not read gets at most one PING, and reading is a sign of life", async () => {
    const end = await ready({ heartbeat });
    peer.socket.pause();
    end.send(new Uint8Array(16_000_000));
    await systemsAreFull(end);
    clock.advance(500);
    await nextTurn();
    clock.advance(500);
    await nextTurn();
    peer.socket.resume();
    await peer.receive(16_000_009);
    expect(await peer.receive(9)).toBe("04070450494e470000");
    expect(await end.events.take()).toBe("writable");
    clock.advance(300);
    await quiet();
    expect([end.events.left, peer.rest]).toEqual([[], ""]);
    clock.advance(500);
    expect(await end.events.take()).toMatch(/^closed: nothing came from the peer/);
  });

  test("keeps the process alive unless unreferenced", async () => {
    const end = await ready({ heartbeat });
    const sockets = (): number =>
      process.getActiveResourcesInfo().filter((name) => name === "TCPSocketWrap").length;
    const before = sockets();
    end.connection.unref();
    expect(sockets()).toBe(before - 1);
    end.connection.ref();
    expect(sockets()).toBe(before);
  });
});

describe("Connection, a peer without a heartbeat", () => {
  allNeed("Linux");

  test("is checked by the system after half a minute of silence", async () => {
    await ready();
    const [own, remote] = [peer.socket.remotePort, peer.socket.localPort].map((port = 0) =>
      port.toString(16).toUpperCase().padStart(4, "0"),
    );
    // proc_net_tcp.txt of the kernel: a timer "02" is that of keep-alive where nothing is unsent.
    const line = new RegExp(` [0-9A-F]{8}:${own} [0-9A-F]{8}:${remote} 01 0+:0+ 02:([0-9A-F]+) `);
    let ticks = "";
    await until("the peer's system has acknowledged READY", () => {
      ticks = line.exec(readFileSync("/proc/net/tcp", "utf8"))?.[1] ?? "";
      return ticks !== "";
    });
    const ticksPerSecond = 100;
    const seconds = Number.parseInt(ticks, 16) / ticksPerSecond;
    expect(seconds).toBeGreaterThan(20);
    expect(seconds).toBeLessThanOrEqual(30);
  });
});

/** Lets whatever is about to happen happen. */
async function quiet(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await nextTurn();
}

/** Waits until nothing of what is pending goes out any more. */
async function systemsAreFull(end: Accepted): Promise<void> {
  for (let before = Number.NaN; before !== end.connection.pendingBytes; ) {
    before = end.connection.pendingBytes;
    for (let turn = 0; turn < 20; turn++) await nextTurn();
  }
}
