/**
 * `npm run bench -- nats`: plexo on a nats-server, compared with the client library that it uses.
 * With `--quick` the runs are short, and their results are not saved.
 */
import process from "node:process";
import { NatsCluster } from "../test/support/nats-cluster.ts";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { machine } from "./machine.ts";
import { natsEntrants } from "./pair/entrants.ts";
import { runJob } from "./pair/run-job.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";
import { orderEntrants, runPublisher, streamEntrants } from "./stream/entrants.ts";
import { npmVersion } from "./versions.ts";
import { throughput } from "./wire/throughput.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const scale = isQuick ? 0.25 : 1;
const { file, version } = await setUpNatsServer();
await using server = await NatsServer.start(file, { jetstream: true });
const made = `Made by \`npm run bench -- nats\` on ${machine}, ${rounds} rounds, nats.js ${npmVersion("@nats-io/transport-node")} and nats-server ${version}.`;
const targets: Section["targets"] = [
  { ours: "plexo raw, NATS", rival: "nats.js", ratio: 0.9 },
  { ours: "plexo typed JSON, NATS", rival: "nats.js, JSON" },
  { ours: "plexo typed JSON, NATS", rival: "plexo raw, NATS" },
];
const sections: Section[] = [];

// In total less than 64 MiB: the server closes the connection of a slow receiver for which it holds
// more.
for (const [payloadBytes, part] of [
  [64, 1],
  [1024, 1 / 6],
] as const) {
  sections.push({
    title: `NATS, one way, ${payloadBytes} B`,
    how: `${made} Two processes and the server, over loopback. nats.js is flushed every 4,000 messages; plexo sends ids and has a plexus at both ends. JSON is built, encoded and decoded for each message.`,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(natsEntrants(server), rounds, scale * part, (entrant, load) =>
      runJob(entrant, { scenario: "one way", payloadBytes, ...load }),
    ),
    targets,
  });
}
const roundTrips = { payloadBytes: 64, warmUp: 5_000 * scale, messages: 5_000 * scale };
sections.push({
  title: "NATS, round trip, 64 B",
  how: `${made} Each message is sent after the answer to the last one.`,
  unit: "µs a round trip, mean of a run",
  higherIsBetter: false,
  figures: await processesSideBySide(
    natsEntrants(server).map((entrant) => ({
      name: entrant.name,
      run: async () =>
        (await runJob(entrant, { scenario: "round trip", ...roundTrips })) /
        roundTrips.messages /
        1_000,
    })),
    rounds,
  ),
  targets: [
    { ours: "plexo raw, NATS", rival: "nats.js" },
    { ours: "plexo typed JSON, NATS", rival: "nats.js, JSON" },
  ],
});
for (const payloadBytes of [64, 1024]) {
  sections.push({
    title: `JetStream, publish, ${payloadBytes} B`,
    how: `${made} Into a stream stored in files, until it has confirmed every message. nats.js has at most 1,000 unconfirmed messages, with ids, as plexo sends them, or without.`,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(streamEntrants(server), rounds, scale, (entrant, load) =>
      runPublisher(entrant, { payloadBytes, replicas: 1, ...load }),
    ),
    targets: [
      { ours: "plexo raw, stream", rival: "nats.js", ratio: 0.9 },
      { ours: "plexo raw, stream", rival: "nats.js, with ids" },
      { ours: "plexo typed JSON, stream", rival: "plexo raw, stream" },
    ],
  });
}
await using cluster = await NatsCluster.start((options) => NatsServer.start(file, options));
for (const { where, port, replicas } of [
  { where: "one server", port: server.port, replicas: 1 },
  { where: "a cluster of three", port: cluster.port, replicas: 3 },
]) {
  sections.push({
    title: `JetStream, order, ${where}`,
    how: `${made} As above, with 64 B, for each value of the stream's option \`order\`.${replicas > 1 ? " All servers are on this machine." : ""}`,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(orderEntrants(port), rounds, scale, (entrant, load) =>
      runPublisher(entrant, { payloadBytes: 64, replicas, ...load }),
    ),
    targets: [
      { ours: "strict, one topic", rival: "loose, one topic" },
      { ours: "strict, 100 topics", rival: "loose, 100 topics" },
    ],
  });
}
await tell(sections, { keeps: !isQuick });
