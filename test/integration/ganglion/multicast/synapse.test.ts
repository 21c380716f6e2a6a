import { describe, expect, onTestFinished, test } from "vitest";
import { Impulse } from "../../../../src/core/impulse.ts";
import { DuplicateWindowPool } from "../../../../src/core/impulse-id.ts";
import type { Incident } from "../../../../src/core/incident.ts";
import { completeQueueOptions } from "../../../../src/core/queue.ts";
import type { EpgmChannel } from "../../../../src/ganglion/epgm/channel.ts";
import { EpgmNode } from "../../../../src/ganglion/epgm/node.ts";
import type { EpgmOptions } from "../../../../src/ganglion/epgm/options.ts";
import {
  MulticastSynapse,
  type MulticastSynapseOwner,
  type SynapseDataPlane,
} from "../../../../src/ganglion/multicast/synapse.ts";
import { until } from "../../../../src/testing/until.ts";
import { ClosedError, TransportError } from "../../../../src/util/errors.ts";
import { freePort } from "../../../support/free-port.ts";
import { needs } from "../../../support/platform.ts";

const topic = "dev.plexo.test.Count.json";
const groupOf = (address: number): string => `239.255.7.${address}`;

/** A home with real sockets, whose groups can be kept from being joined. */
class Home implements MulticastSynapseOwner, SynapseDataPlane {
  readonly name = "home";
  readonly repeatWindows = new DuplicateWindowPool();
  readonly queue = completeQueueOptions();
  readonly queueBytesMax = 2 ** 20;
  readonly incidents: Incident[] = [];
  readonly failures: TransportError[] = [];
  /** What it was told of whether all is heard. */
  readonly hearing: boolean[] = [];
  /** How often a group will not be joined. */
  refusals = 0;
  whenReady = (): void => {};
  readonly #node: EpgmNode;

  constructor(node: EpgmNode) {
    this.#node = node;
  }

  join(synapse: MulticastSynapse, address: number): Promise<EpgmChannel> {
    if (this.refusals > 0) {
      this.refusals -= 1;
      return Promise.reject(new TransportError("no more groups"));
    }
    return this.#node.join(groupOf(address), { room: () => synapse.pump() });
  }

  readonly forms = {
    encode: ({ topicBytes }: MulticastSynapse, { bytes }: Impulse) => [[topicBytes, bytes]],
  };

  joinFailed(cause: TransportError): void {
    this.failures.push(cause);
  }

  report(incident: Incident): void {
    this.incidents.push(incident);
  }

  setReceiving(_synapse: MulticastSynapse, hears: boolean): void {
    this.hearing.push(hears);
  }

  readinessChanged(): void {
    this.whenReady();
  }

  graceMs(): number {
    return 50;
  }
}

/** A synapse, and another node that hears what is sent to a group. */
async function makeStage(more: EpgmOptions = {}): Promise<{
  readonly home: Home;
  readonly synapse: MulticastSynapse;
  readonly hear: (address: number) => Promise<string[]>;
}> {
  const options = { port: await freePort(), interface: "127.0.0.1", graceMs: 0, ...more };
  const [node, other] = [await EpgmNode.open(options), await EpgmNode.open(options)];
  onTestFinished(async () => {
    await Promise.all([node.close({ lingerMs: 0 }), other.close()]);
  });
  const home = new Home(node);
  return {
    home,
    synapse: new MulticastSynapse(topic, undefined, home, home),
    hear: async (address) => {
      const heard: string[] = [];
      await other.join(groupOf(address), {
        message: ([, payload]) => heard.push(String(payload?.[0])),
        finished: () => heard.push("end"),
      });
      return heard;
    },
  };
}

function impulse(number: number): Impulse {
  return Impulse.ofBytes(topic, Uint8Array.of(number));
}

describe("MulticastSynapse", () => {
  test("messages sent before there is an address wait, and are sent in order", async () => {
    const { synapse, hear } = await makeStage();
    const heard = await hear(1);
    for (const number of [1, 2, 3])
      expect(synapse.offer(impulse(number), undefined)).toBeUndefined();
    expect(synapse.isDrained).toBe(false);
    synapse.countDepth(4);
    expect(synapse.queueDepth).toBe(7);
    await synapse.route({ send: [1], listen: [] });
    void synapse.offer(impulse(4), undefined);
    await until("all are heard", () => heard.length === 4);
    expect(heard).toEqual(["1", "2", "3", "4"]);
    await until("none waits", () => synapse.isDrained);
    synapse.countDepth(0);
    expect(synapse.queueDepth).toBe(0);
  });

  test("with a new address, it continues there, and ends at the old one", async () => {
    needs("sockets bound to a group");
    const { synapse, hear } = await makeStage();
    const [old, young] = [await hear(1), await hear(2)];
    await synapse.route({ send: [1], listen: [] });
    void synapse.offer(impulse(1), undefined);
    await until("it is heard", () => old.length === 1);
    await synapse.route({ send: [2], listen: [] });
    void synapse.offer(impulse(2), undefined);
    await until("the old one has ended", () => old.length === 2 && young.length === 1);
    expect({ old, young }).toEqual({ old: ["1", "end"], young: ["2"] });
  });

  test("messages waiting while the address changes are sent to the new one, in order, even if it changes again", async () => {
    needs("sockets bound to a group");
    const { synapse, hear } = await makeStage({ bitsPerSecond: 2_000_000 });
    const heard = [await hear(1), await hear(2), await hear(3)];
    const send = (from: number, to: number): void => {
      for (let number = from; number < to; number += 1) {
        const bytes = new Uint8Array(10_000).fill(number);
        void synapse.offer(Impulse.ofBytes(topic, bytes), undefined);
      }
    };
    await synapse.route({ send: [1], listen: [] });
    send(0, 40);
    await synapse.route({ send: [2], listen: [] });
    send(40, 50);
    await synapse.route({ send: [3], listen: [] });
    send(50, 60);
    await until("the last is heard", () => heard[2]?.at(-1) === "59");
    await until("the old ones have ended", () => heard[0]?.at(-1) === "end");
    const all = Array.from({ length: 60 }, (_, number) => String(number));
    expect(heard.flat().filter((each) => each !== "end")).toEqual(all);
    expect(heard[0]?.length).toBeLessThan(40);
  });

  test("it is flushed only when the old address has also sent all its messages", async () => {
    const { synapse } = await makeStage({ bitsPerSecond: 10_000_000 });
    await synapse.route({ send: [1], listen: [] });
    const [old] = synapse.channels;
    void synapse.offer(Impulse.ofBytes(topic, new Uint8Array(1_000_000)), undefined);
    await synapse.route({ send: [2], listen: [] });
    await synapse.flushed();
    expect(old?.isIdle).toBe(true);
  });

  test("a flush rejects if messages were dropped because the interface changed", async () => {
    const { synapse } = await makeStage({ bitsPerSecond: 100_000 });
    await synapse.route({ send: [1], listen: [] });
    void synapse.offer(Impulse.ofBytes(topic, new Uint8Array(1_000_000)), undefined);
    const [flushed] = await Promise.allSettled([synapse.flushed(), synapse.rejoin()]);
    expect(flushed).toMatchObject({
      reason: {
        code: "PLEXO_TRANSPORT",
        message: expect.stringContaining("the network interface changed"),
      },
    });
    await expect(synapse.flushed()).resolves.toBeUndefined();
  });

  test("closing at once also ends an old address that still answers repair requests", async () => {
    const { home, synapse } = await makeStage();
    home.graceMs = () => 60_000;
    await synapse.route({ send: [1], listen: [] });
    const [old] = synapse.channels;
    old?.setForeign(true);
    void synapse.offer(impulse(1), undefined);
    await synapse.route({ send: [2], listen: [] });
    await synapse.flushed();
    let isClosed = false;
    void old?.close().then(() => {
      isClosed = true;
    });
    await synapse.close(0, new ClosedError("closed"));
    expect(isClosed).toBe(true);
  });

  test("an address that arrives just when others were joined is not missed", async () => {
    const { home, synapse, hear } = await makeStage();
    const heard = await hear(1);
    void synapse.offer(impulse(1), undefined);
    home.whenReady = () => {
      home.whenReady = () => {};
      void synapse.route({ send: [1], listen: [2] });
    };
    await synapse.route({ send: [], listen: [2] });
    await until("it is heard", () => heard.length === 1);
    expect(heard).toEqual(["1"]);
  });

  test("a group that cannot be joined is reported, and tried again", async () => {
    const { home, synapse, hear } = await makeStage();
    const heard = await hear(1);
    home.refusals = 1;
    void synapse.offer(impulse(1), undefined);
    await synapse.route({ send: [1], listen: [] });
    expect(home.failures.map(({ message }) => message)).toEqual(["no more groups"]);
    expect(synapse.hasOutgoing).toBe(false);
    await until("it is heard", () => heard.length === 1);
    expect(home.failures).toHaveLength(1);
  });

  test("it reports that it does not hear its topic while the group cannot be joined", async () => {
    const { home, synapse } = await makeStage();
    home.refusals = 1;
    await synapse.route({ send: [], listen: [1] });
    expect(home.hearing).toEqual([false]);
    await until("it is joined", () => synapse.hasIncoming);
    await until("it is told", () => home.hearing.length > 1);
    expect(home.hearing).toEqual([false, true]);
  });

  test("at the close waiting messages are dropped, counted and reported, and no more groups are joined", async () => {
    const { home, synapse } = await makeStage();
    for (const number of [1, 2]) void synapse.offer(impulse(number), undefined);
    await synapse.close(0, new ClosedError("closed"));
    expect(synapse.snapshot().dropped).toEqual({ closed: 2 });
    expect(home.incidents).toMatchObject([{ reason: "closed", count: 2, topic }]);
    await synapse.route({ send: [1], listen: [1] });
    expect(synapse.channels).toEqual([]);
  });
});
