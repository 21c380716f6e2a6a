/** A bridge passes the progress of a slow subscriber on to the publisher. */
// @module-tag long
import { type Ganglion, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { MeshGanglion } from "plexo/mesh";
import { PairGanglion } from "plexo/pair";
import { PubSubGanglion } from "plexo/pubsub";
import { expect, test } from "vitest";
import { home } from "../support/monitor/observed.ts";
import { sleep, useSimulatedHost } from "../support/simulated/host.ts";
import { quietPlexus } from "../support/wired.ts";

useSimulatedHost();
const host = "127.0.0.1";
const Log = new Neuron("Log", home, jsonCodec<[number, string]>());
const queue = { limit: 10, policy: "block" } as const;

/** Each returns the upstream and the downstream end of a network. */
const networks = {
  pair: (port) => [
    new PairGanglion({ bind: { host, port }, queue }),
    new PairGanglion({ connect: { host, port }, queue }),
  ],
  pubsub: (port) => [
    new PubSubGanglion({ bind: { host, port }, queue }),
    new PubSubGanglion({ peers: [{ host, port }] }),
  ],
  mesh: (port) => {
    const options = { interface: host, discovery: false, queue };
    return [
      new MeshGanglion({ ...options, port }),
      new MeshGanglion({ ...options, port: port + 1, peers: [{ host, port }] }),
    ];
  },
} satisfies Record<string, (port: number) => Ganglion[]>;
type Path = (keyof typeof networks)[];

/** Publishes as fast as possible for a minute, and then lets the subscriber catch up. */
async function run(path: Path, callMs: number, sizeOf = (_number: number): number => 10_000) {
  const ends = path.flatMap((name, index): Ganglion[] => networks[name](7000 + 10 * index));
  const publisher = quietPlexus({ ganglia: ends.splice(0, 1) });
  const bridges = path.slice(1).map(() => quietPlexus({ ganglia: ends.splice(0, 2) }));
  for (const bridge of bridges) await bridge.adapt(Log);
  const endMs = Date.now() + 62_000;
  const received: number[] = [];
  const handle = async ([number]: [number, string]): Promise<void> => {
    received.push(number);
    if (Date.now() < endMs) await sleep(callMs);
  };
  quietPlexus({ ganglia: ends }).react(Log, handle, { queue });
  await sleep(2_000);
  const accepted: number[] = [];
  let rejectedCount = 0;
  for (let number = 0; number < 5_000 && Date.now() < endMs; number++) {
    await publisher.transmit(Log, [number, "x".repeat(sizeOf(number))]).then(
      () => accepted.push(number),
      () => rejectedCount++,
    );
  }
  const hasWaited = Date.now() >= endMs;
  await sleep(70_000);
  return { accepted, rejectedCount, received, hasWaited, bridges };
}

test.for<Path>([
  ["pair", "pair"],
  ["pubsub", "pubsub"],
  ["mesh", "mesh"],
  ["mesh", "pair", "pubsub"],
])("the publisher waits, and nothing is lost: from %s to %s", async (path) => {
  const { accepted, rejectedCount, received, hasWaited } = await run(path, 1_000);
  expect([received.length, rejectedCount, hasWaited]).toEqual([accepted.length, 0, true]);
  expect(received).toEqual(accepted);
});

test("a transmit rejects if large messages cannot take the place of small ones", async () => {
  const sizeOf = (number: number): number => (number < 500 ? 5_000 : 3_000_000);
  const { accepted, rejectedCount, received } = await run(["pair", "pair"], 500, sizeOf);
  expect(rejectedCount).toBeGreaterThan(0);
  expect(received).toEqual(accepted);
});

test("a bridge stops waiting for a subscriber that has stopped, and counts the drops", async () => {
  const { accepted, received, hasWaited, bridges } = await run(["pair", "pair"], 60_000);
  expect(hasWaited).toBe(false);
  expect(bridges[0]?.stats().dropped["timed-out"]).toBe(accepted.length - received.length);
});
