import { writeFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { IpcAddress } from "../../../src/io/address.ts";
import { Connector } from "../../../src/io/connector.ts";
import { UsageError } from "../../../src/util/errors.ts";
import { allNeed, needs } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";
import { type Accepted, Owner } from "../../support/zmtp/endpoints.ts";
import { bytesOf, greeting31, readyOfOurs, readyPair } from "../../support/zmtp/recorder.ts";
import { anyPort, pair, StreamEnds } from "../zmtp/stream-ends.ts";

let ends: StreamEnds;

beforeEach(() => {
  ends = new StreamEnds();
});

afterEach(() => ends.close());

describe("Connector", () => {
  test("connects, and passes on the connection", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address);
    const peer = await wire.peers.take();
    peer.send(greeting31 + readyPair);
    const end = await ends.owner.accepted.take();
    expect(await end.events.take()).toBe("ready PAIR");
    end.send(bytesOf("aa"));
    expect((await peer.receive(64 + 28 + 3)).slice(-6)).toBe("0001aa");
  });

  test("two plexo ends connect, and know each other", async () => {
    const { address } = await ends.listening({ plexo: { version: "1", instanceId: "listener" } });
    const listenerEnd = ends.owner.accepted.take();
    const other = new Owner();
    const connector = new Connector(
      address,
      { ...pair, plexo: { version: "1", instanceId: "connector" } },
      other,
      ends.clock,
    );
    ends.afterwards(() => connector.close());
    const both = await Promise.all([listenerEnd, other.accepted.take()]);
    for (const end of both) ends.afterwards(() => end.connection.destroy());
    for (const end of both) expect(await end.events.take()).toBe("ready PAIR");
    expect(both.map((end) => end.connection.peer?.plexo?.instanceId)).toEqual([
      "connector",
      "listener",
    ]);
  });

  test("after a refusal it reports and tries again, each time after a longer wait", async () => {
    const { wire, address } = await ends.wireListening();
    await wire.close();
    ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 4_000 });
    for (const boundMs of [1_000, 2_000, 4_000, 4_000]) {
      const failure = await ends.owner.failures.take();
      const waitMs = ends.passWait();
      expect(waitMs).toBeGreaterThanOrEqual(boundMs / 2 - 1);
      expect(waitMs).toBeLessThanOrEqual(boundMs);
      expect(failure).toBe(
        `cannot connect to 127.0.0.1:${address.port}: nobody listens there (ECONNREFUSED); next try in ${waitMs} ms`,
      );
    }
  });

  test("it connects as soon as somebody listens", async () => {
    const { wire, address } = await ends.wireListening();
    await wire.close();
    ends.connecting(address);
    await ends.owner.failures.take();
    const { wire: second } = await ends.wireListening(address.port);
    ends.passWait();
    await second.peers.take();
    await ends.owner.accepted.take();
    expect(ends.owner.failures.left).toEqual([]);
  });

  test("an attempt before its time changes nothing of the waits if it fails", async () => {
    const { wire, address } = await ends.wireListening();
    await wire.close();
    const connector = ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 64_000 });
    expect(connector.tryNow()).toBe(false);
    await ends.owner.failures.take();
    const waitMs = ends.clock.nextDelayMs;
    ends.clock.advance(100);
    for (let count = 0; count < 5; count++) {
      expect([connector.tryNow(), connector.tryNow()]).toEqual([true, false]);
      expect(await ends.owner.failures.take()).toMatch(`next try in ${waitMs - 100} ms`);
      expect(ends.clock.nextDelayMs).toBe(waitMs - 100);
    }
    ends.passWait();
    await ends.owner.failures.take();
    expect(ends.passWait()).toBeLessThanOrEqual(2_000);
  });

  test("an attempt before its time can succeed", async () => {
    const { wire, address } = await ends.wireListening();
    await wire.close();
    const connector = ends.connecting(address);
    await ends.owner.failures.take();
    await ends.wireListening(address.port);
    expect(connector.tryNow()).toBe(true);
    await ends.owner.accepted.take();
    expect(connector.tryNow()).toBe(false);
    connector.close();
    expect(connector.tryNow()).toBe(false);
  });

  test("a missing answer is a failure, and it tries again", async () => {
    const { address } = await ends.wireListening();
    ends.connecting(address, { connectTimeoutMs: 3_000 });
    // Before the loop turns nobody can know that somebody listens.
    expect(ends.clock.nextDelayMs).toBe(3_000);
    ends.clock.advance(3_000);
    expect(await ends.owner.failures.take()).toMatch(/: no answer in 3000 ms; next try in \d+ ms$/);
    ends.passWait();
    await ends.owner.accepted.take();
  });

  test("it renews a lost connection, after a short wait if that had lasted", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 64_000 });
    for (let count = 0; count < 4; count++) {
      const peer = await wire.peers.take();
      const end = await ends.owner.accepted.take();
      peer.send(greeting31 + readyPair);
      expect(await end.events.take()).toBe("ready PAIR");
      ends.clock.advance(1_000);
      peer.socket.resetAndDestroy();
      expect(await end.events.take()).toBe("closed");
      expect(ends.passWait()).toBeLessThanOrEqual(1_000);
    }
    expect(ends.owner.failures.left).toEqual([]);
  });

  test("the waits grow if a peer accepts it and leaves at once, again and again", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 64_000 });
    const waits: number[] = [];
    for (let count = 0; count < 8; count++) {
      const peer = await wire.peers.take();
      const end = await ends.owner.accepted.take();
      peer.send(greeting31 + readyPair);
      expect(await end.events.take()).toBe("ready PAIR");
      peer.socket.end();
      expect(await end.events.take()).toBe("closed");
      waits.push(ends.passWait());
    }
    for (const [index, waitMs] of waits.entries()) {
      expect(waitMs).toBeGreaterThanOrEqual(Math.min(1_000 * 2 ** index, 64_000) / 2);
    }
  });

  test("without a handshake the waits grow, and only the sink is told the reason", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 64_000 });
    const waits: number[] = [];
    for (let count = 0; count < 4; count++) {
      const peer = await wire.peers.take();
      const end = await ends.owner.accepted.take();
      peer.socket.end();
      expect(await end.events.take()).toMatch(/^closed: the peer ended the connection before/);
      waits.push(ends.passWait());
    }
    expect(waits[3]).toBeGreaterThanOrEqual(4_000);
    expect(ends.owner.failures.left).toEqual([]);
  });

  test("after an error of the peer it also tries again, after the longest wait", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address, { retryMinMs: 1_000, retryMaxMs: 64_000 });
    for (const answer of [
      "00",
      `${greeting31}040a054552524f5203343030`,
      `${greeting31 + readyOfOurs}0800`,
    ]) {
      const peer = await wire.peers.take();
      const end = await ends.owner.accepted.take();
      peer.send(answer);
      peer.socket.end();
      await closing(end);
      expect(ends.passWait()).toBeGreaterThanOrEqual(32_000);
    }
  });

  test("after the close it makes no more attempts, and does not touch the connection", async () => {
    const { wire, address } = await ends.wireListening();
    const connector = ends.connecting(address);
    const peer = await wire.peers.take();
    const end = await ends.owner.accepted.take();
    connector.close();
    connector.close();
    peer.send(greeting31 + readyPair);
    expect(await end.events.take()).toBe("ready PAIR");
    end.connection.destroy();
    expect(await end.events.take()).toBe("closed");
    expect(ends.clock.timerCount).toBe(0);

    const inTheAct = ends.connecting(address);
    inTheAct.close();
    await nextTurn();
    expect([ends.clock.timerCount, ends.owner.failures.left, ends.owner.accepted.left]).toEqual([
      0,
      [],
      [],
    ]);
  });

  test("if it is unreferenced, neither it nor its connections keep the process alive", async () => {
    const sockets = (): number =>
      process.getActiveResourcesInfo().filter((name) => name === "TCPSocketWrap").length;
    const { wire, address } = await ends.wireListening();
    const connector = ends.connecting(address);
    connector.unref();
    expect(ends.clock.referencedCount).toBe(0);
    await wire.peers.take();
    const end = await ends.owner.accepted.take();
    expect([ends.clock.timerCount, ends.clock.referencedCount]).toEqual([1, 0]);
    const before = sockets();
    end.connection.ref();
    expect([sockets(), ends.clock.referencedCount]).toEqual([before + 1, 1]);
    end.connection.destroy();
    expect(await end.events.take()).toBe("closed");
    expect([ends.clock.timerCount, ends.clock.referencedCount]).toEqual([1, 0]);
    connector.ref();
    expect(ends.clock.referencedCount).toBe(1);
    ends.passWait();
    await wire.peers.take();
    await ends.owner.accepted.take();
    expect(ends.clock.referencedCount).toBe(1);
  });

  test("after a refusal that lasts it waits longest, and says what to do", async () => {
    needs("Unix-domain sockets");
    const folder = new SocketFolder();
    ends.afterwards(() => folder.remove());
    writeFileSync(folder.at("file").path, "");
    ends.connecting(folder.at("file/x.sock"), { retryMinMs: 1_000, retryMaxMs: 64_000 });
    const failure = await ends.owner.failures.take();
    expect(failure).toMatch(/not a folder \(ENOTDIR\); next try in \d+ ms$/);
    expect(Number(/\d+(?= ms$)/.exec(failure))).toBeGreaterThanOrEqual(32_000);
  });

  test("a socket that has connected to itself has met nobody, and leaves the port free", async () => {
    const { wire, address } = await ends.wireListening();
    await wire.close();
    // The system may choose this port for the connecting end, too; here it has to.
    const toItself = { ...address, localPort: address.port };
    ends.connecting(toItself);
    expect(await ends.owner.failures.take()).toMatch(/: nobody listens there \(ECONNREFUSED\); /);
    await ends.listening({}, address);
    expect(ends.owner.accepted.left).toEqual([]);
  });

  test("a hint is given only if nobody listens", async () => {
    const { wire, address } = await ends.wireListening();
    ends.connecting(address, { absenceHint: "Start it", connectTimeoutMs: 1_000 });
    ends.clock.advance(1_000);
    expect(await ends.owner.failures.take()).toMatch(/ ms$/);
    await wire.close();
    ends.passWait();
    expect(await ends.owner.failures.take()).toMatch(/ ms\. Start it$/);
  });

  test("wrong addresses and options throw an error at once", () => {
    expect(() => ends.connecting({ host: "h", port: 70_000 })).toThrow(UsageError);
    expect(() => ends.connecting(anyPort, { handshakeTimeoutMs: -1 })).toThrow(UsageError);
    expect(() => ends.connecting(anyPort, { retryMinMs: 0 })).toThrow(UsageError);
  });
});

describe("at a path", () => {
  let folder: SocketFolder;
  let address: IpcAddress;

  beforeEach(() => {
    folder = new SocketFolder();
    address = folder.at("x.sock");
    ends.afterwards(() => folder.remove());
  });

  allNeed("Unix-domain sockets");

  test("two ends connect, and the path is shown as the address of the other one", async () => {
    const listener = await ends.listening({}, address);
    expect(listener.address).toEqual(address);
    const listenerEnd = ends.owner.accepted.take();
    const other = new Owner();
    const connector = new Connector(address, pair, other, ends.clock);
    ends.afterwards(() => connector.close());
    const both = await Promise.all([listenerEnd, other.accepted.take()]);
    for (const end of both) {
      ends.afterwards(() => end.connection.destroy());
      expect(await end.events.take()).toBe("ready PAIR");
      expect(end.connection.remote).toBe(address.path);
    }
    both[1].send(bytesOf("aa"));
    expect(await both[0].events.take()).toBe("frame aa");
  });

  test("a connector waits for somebody to listen there", async () => {
    ends.connecting(address);
    expect(await ends.owner.failures.take()).toMatch(
      `cannot connect to ${address.path}: nobody listens there (ENOENT); next try in `,
    );
    await folder.leaveBehind("x.sock");
    ends.passWait();
    expect(await ends.owner.failures.take()).toMatch(/\(ECONNREFUSED\); next try in /);
    await ends.listening({}, address);
    ends.passWait();
    for (const end of [await ends.owner.accepted.take(), await ends.owner.accepted.take()]) {
      ends.afterwards(() => end.connection.destroy());
      expect(await end.events.take()).toBe("ready PAIR");
    }
    expect(ends.owner.failures.left).toEqual([]);
  });

  test("a wrong address throws an error at once", () => {
    expect(() => ends.connecting({ path: `/${"x".repeat(200)}` })).toThrow(UsageError);
  });
});

/** Waits until the connection is gone. */
async function closing(end: Accepted): Promise<string> {
  for (;;) {
    const event = await end.events.take();
    if (event.startsWith("closed")) return event;
  }
}
