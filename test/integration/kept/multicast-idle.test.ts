/** Idle programs that share a state, on real sockets but in virtual time. */
import assert from "node:assert/strict";
import { Socket } from "node:dgram";
import { setImmediate as nextTick } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { ControlPlane } from "../../../src/ganglion/multicast/control-plane.ts";
import { MulticastGanglion } from "../../../src/ganglion/multicast/index.ts";
import { Namespace, Neuron, Plexus } from "../../../src/index.ts";
import { packetTypes } from "../../../src/protocol/epgm/packet.ts";
import { EpgmReceiver } from "../../../src/protocol/epgm/receiver.ts";
import { freePort } from "../../support/free-port.ts";

const stepMs = 20;
const controlGroup = "239.255.0.7";

interface Packet {
  readonly socket: Socket;
  readonly type: number;
  readonly group: string;
}

/** The programs of one test. Loopback delivers a datagram during `send`, so no step has to wait. */
class Network {
  readonly #port;
  readonly #plexuses = [];
  readonly states = [];
  /** The keys that a subscriber has reported as stale. */
  readonly staleKeys: string[] = [];
  sent: Packet[] = [];
  isLost: (packet: Packet) => boolean = () => false;

  constructor(ownPort) {
    this.#port = ownPort;
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    const { send } = Socket.prototype as { send: (...args: unknown[]) => void };
    const onWire = (packet: Packet): boolean => {
      this.sent.push(packet);
      return !this.isLost(packet);
    };
    vi.spyOn(Socket.prototype, "send").mockImplementation(function (bytes, port, group, done) {
      if (onWire({ socket: this, type: bytes[4], group }))
        send.call(this, bytes, port, group, done);
      else done(null);
    });
    onTestFinished(async () => {
      try {
        await this.#settle(Promise.all(this.#plexuses.map((each) => each.close({ lingerMs: 0 }))));
      } finally {
        vi.useRealTimers();
      }
    });
  }

  /** Starts a program that publishes one key and subscribes to all. */
  async start(): Promise<void> {
    const home = new Namespace("dev.plexo.test");
    const Door = new Neuron("Door", home, jsonCodec(), { keep: ({ name }) => name });
    const ganglion = new MulticastGanglion({ interface: "127.0.0.1", port: this.#port });
    const plexus = new Plexus({ ganglia: [ganglion] });
    const name = `door ${this.#plexuses.length}`;
    this.#plexuses.push(plexus);
    const state = plexus.state(Door);
    this.states.push(state);
    await this.#settle(Promise.all([state.ready, plexus.transmit(Door, { name })]));
    state.on("change", ({ key, isStale }) => void (isStale && this.staleKeys.push(key)));
  }

  async startAll(count: number): Promise<void> {
    for (let index = 0; index < count; index++) await this.start();
    await this.run(3_000);
    for (const { size } of this.states) assert.equal(size, this.states.length);
    this.sent = [];
  }

  async run(durationMs: number): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
      vi.advanceTimersByTime(stepMs);
      // A tick to send, one to receive, and one in reserve, until no packet causes another.
      for (let quietCount = 0; quietCount < 3; ) {
        const { length } = this.sent;
        await nextTick();
        quietCount = this.sent.length === length ? quietCount + 1 : 0;
      }
    }
  }

  /** Runs until a heartbeat of the kept-value protocol has been sent, and returns its socket. */
  async afterHeartbeat(): Promise<Socket> {
    for (this.sent = []; ; await this.run(stepMs)) {
      const packet = this.sent.find(isControlData);
      if (packet !== undefined) return packet.socket;
    }
  }

  async #settle(promise: Promise<unknown>): Promise<void> {
    const progress = { isSettled: false };
    const settled = promise.finally(() => (progress.isSettled = true));
    while (!progress.isSettled) await this.run(stepMs);
    await settled;
  }
}

function isControlData({ type, group }: Packet): boolean {
  return type === packetTypes.odata && group === controlGroup;
}

test("each of ten idle programs sends at most 3 packets a second", async () => {
  const network = new Network(await freePort());
  await network.startAll(10);
  // The first renewals of the leases may count as news.
  await network.run(20_000);
  network.sent = [];
  await network.run(30_000);
  const counts = new Map<Socket, number>();
  for (const { socket } of network.sent) counts.set(socket, (counts.get(socket) ?? 0) + 1);
  expect(counts.size).toBe(10);
  expect(Math.max(...counts.values()) / 30).toBeLessThanOrEqual(3);
  expect(network.staleKeys).toEqual([]);
});

test("a value stays fresh if all heartbeats are lost at first, and every fifth other packet", async () => {
  const network = new Network(await freePort());
  await network.startAll(2);
  let count = 0;
  network.isLost = ({ type }) => type === packetTypes.odata || ++count % 5 === 0;
  await network.run(30_000);
  expect(network.staleKeys).toEqual([]);
});

test("a value stays fresh during an outage of three heartbeats, and is stale after 4 s", async () => {
  const network = new Network(await freePort());
  await network.startAll(2);
  const sender = await network.afterHeartbeat();
  network.isLost = ({ socket }) => socket === sender;
  await network.run(3_200);
  network.isLost = () => false;
  await network.run(2_000);
  expect(network.staleKeys).toEqual([]);
  network.isLost = ({ socket }) => socket === sender;
  await network.run(4_000);
  expect(network.staleKeys).toHaveLength(1);
});

test("beside a node that does not probe, such as pyplexo, a lost heartbeat gets all its SPMs", async () => {
  vi.spyOn(ControlPlane.prototype, "allPeersProbe", "get").mockReturnValue(false);
  vi.spyOn(EpgmReceiver.prototype, "expectPeriodic").mockImplementation(() => {});
  const network = new Network(await freePort());
  await network.startAll(2);
  network.isLost = ({ type }) => type === packetTypes.odata;
  await network.run(10_000);
  expect(network.staleKeys).toEqual([]);
});
