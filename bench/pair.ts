/**
 * TCP pair between two processes: one way and round trip, compared with other libraries and bare
 * node:net.
 */
import { pairEntrants } from "./pair/entrants.ts";
import { runJob } from "./pair/run-job.ts";
import type { Peers } from "./peers.ts";
import type { Section } from "./report.ts";
import { processesSideBySide } from "./side-by-side.ts";
import type { Entrant } from "./wire/entrant.ts";
import { throughput } from "./wire/throughput.ts";

const roundTrips = 5_000;
// After 5,000 round trips much of the code is still interpreted: one of plexo takes 36 µs then, 27 µs
// later.
const roundTripsToWarmUp = 20_000;

const oneWayHow =
  "Two processes over loopback; nats.js has a nats-server between them. The time is the receiver's, from the end of the warm-up to the last message. zeromq, pyzmq and pyplexo await every send, as they have to; plexo awaits every 64th, bare node:net only those that find no room; nats.js is flushed every 4,000 messages. plexo sends topics and ids, and has a plexus at both ends; typed JSON is built, encoded and decoded for each message. pyplexo sends raw bytes without a plexus, which would make it slower.";
const roundTripHow =
  "Two processes over loopback; nats.js has a nats-server between them. Each message is sent after the answer to the last one; 20,000 round trips warm up. Rows with JSON build, encode and decode a value at both ends; the others send bytes.";

export async function pairSections(
  peers: Peers,
  rounds: number,
  scale: number,
): Promise<readonly Section[]> {
  const entrants = pairEntrants(peers);
  const untyped = entrants.filter(({ name }) => !name.endsWith("JSON"));
  return [
    {
      title: "TCP pair, one way, 64 B",
      how: oneWayHow,
      unit: "messages/s",
      higherIsBetter: true,
      figures: await oneWay(64, entrants, rounds, scale),
      targets: [
        { ours: "plexo raw", rival: "zeromq PAIR", ratio: 8 },
        { ours: "plexo raw", rival: "nats.js", ratio: 4 },
        { ours: "plexo raw", rival: "pyzmq PAIR", ratio: 1.5 },
        { ours: "plexo raw", rival: "pyplexo", ratio: 100 },
        { ours: "plexo raw", rival: "bare node:net", ratio: 0.4 },
        { ours: "plexo typed JSON", rival: "zeromq PAIR", ratio: 2.5 },
        { ours: "plexo typed JSON", rival: "bare node:net, JSON" },
      ],
    },
    {
      title: "TCP pair, one way, 1024 B",
      how: oneWayHow,
      unit: "messages/s",
      higherIsBetter: true,
      // A quarter of the messages, so that the runs take about as long as those with 64 B.
      figures: await oneWay(1024, untyped, rounds, scale / 4),
      targets: [
        { ours: "plexo raw", rival: "zeromq PAIR", ratio: 4 },
        { ours: "plexo raw", rival: "nats.js", ratio: 3 },
        { ours: "plexo raw", rival: "bare node:net", ratio: 0.7 },
      ],
    },
    {
      title: "TCP pair, round trip, 64 B",
      how: roundTripHow,
      unit: "µs a round trip, mean of a run",
      higherIsBetter: false,
      figures: await roundTrip(entrants, rounds, scale),
      targets: [
        { ours: "plexo typed JSON", rival: "bare node:net", ratio: 1.2 },
        { ours: "plexo typed JSON", rival: "zeromq PAIR", ratio: 0.6 },
        { ours: "plexo typed JSON", rival: "bare node:net, JSON" },
        { ours: "plexo raw", rival: "bare node:net" },
        { ours: "bare node:net", rival: "zeromq PAIR" },
        { ours: "bare node:net, JSON", rival: "zeromq PAIR" },
      ],
    },
  ];
}

function oneWay(
  payloadBytes: number,
  entrants: readonly Entrant[],
  rounds: number,
  scale: number,
): Promise<Section["figures"]> {
  return throughput(entrants, rounds, scale, (entrant, load) =>
    runJob(entrant, { scenario: "one way", payloadBytes, ...load }),
  );
}

function roundTrip(
  entrants: readonly Entrant[],
  rounds: number,
  scale: number,
): Promise<Section["figures"]> {
  const messages = Math.ceil(roundTrips * scale);
  const warmUp = Math.ceil(roundTripsToWarmUp * scale);
  const job = { scenario: "round trip", payloadBytes: 64, warmUp, messages } as const;
  const rivals = entrants.map((entrant) => ({
    name: entrant.name,
    run: async () => (await runJob(entrant, job)) / messages / 1_000,
  }));
  return processesSideBySide(rivals, rounds);
}
