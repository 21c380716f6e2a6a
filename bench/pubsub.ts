/** Pub/sub between two processes: one publisher, one and 16 subscribers, many types. */
import type { Peers } from "./peers.ts";
import { pubSubEntrants } from "./pubsub/entrants.ts";
import { runJob } from "./pubsub/run-job.ts";
import type { Section, Target } from "./report.ts";
import { throughput } from "./wire/throughput.ts";

interface Setting {
  readonly subscribers: number;
  readonly types: number;
  /**
   * The number of messages is divided by this, since each takes longer with more subscribers or types.
   */
  readonly cost: number;
}

const payloadBytes = 64;
const how =
  "A publisher, and one process with all subscribers, each with its own connection, over loopback; nats.js has a nats-server between them. The time runs from when all subscribers have received the warm-up until all have received everything; messages/s are those published. Nothing is lost: plexo blocks while a subscriber's queue is full, and every 64th send is awaited; zeromq, pyzmq and pyplexo have unlimited queues; nats.js is flushed every 4,000 messages; bare node:net waits for the slowest subscriber. pyplexo sends raw bytes without a plexus, which would make it slower; it subscribes to everything and looks up the topics. Bare node:net sends topics, but everything to everyone.";

const targets: readonly Target[] = [
  { ours: "plexo raw", rival: "zeromq PUB/SUB", ratio: 8 },
  { ours: "plexo raw", rival: "nats.js", ratio: 4 },
  { ours: "plexo raw", rival: "pyzmq PUB/SUB", ratio: 1.5 },
  { ours: "plexo raw", rival: "pyplexo", ratio: 100 },
];

export async function pubSubSections(
  peers: Peers,
  rounds: number,
  scale: number,
): Promise<readonly Section[]> {
  const entrants = pubSubEntrants(peers);
  const section = async (title: string, { cost, ...setting }: Setting): Promise<Section> => ({
    title: `Pub/sub, ${title}, ${payloadBytes} B`,
    how,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(entrants, rounds, scale / cost, (entrant, load) =>
      runJob(entrant, { ...setting, payloadBytes, ...load }),
    ),
    targets,
  });
  return [
    await section("1 subscriber", { subscribers: 1, types: 1, cost: 1 }),
    // The cost is 4, not 16: with fewer messages the publisher's code would not be compiled in time.
    await section("16 subscribers", { subscribers: 16, types: 1, cost: 4 }),
    await section("1 subscriber of 10,000 types", { subscribers: 1, types: 10_000, cost: 5 }),
  ];
}
