/**
 * `npm run bench -- workers`: a JetStream worker that publishes one result for each job, beside nats.js
 * with the same guarantee and as many jobs held. With `--quick` there is one
 * round, and its results are not saved.
 */
import process from "node:process";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { NatsCluster } from "../test/support/nats-cluster.ts";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { machine } from "./machine.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";
import { npmVersion } from "./versions.ts";
import { nodeEntrant } from "./wire/entrant.ts";
import { runEnds } from "./wire/run-ends.ts";
import type { Job } from "./workers/job.ts";
import { type WorkerCase, workerCases, workerTitleOf } from "./workers/table.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const { file, version } = await setUpNatsServer();
await using server = await NatsServer.start(file, { jetstream: true });
await using cluster = await NatsCluster.start((options) => NatsServer.start(file, options));
let streamCount = 0;

for (const each of workerCases) await tell([await compare(each)], { keeps: !isQuick });

async function compare(workerCase: WorkerCase): Promise<Section> {
  const { replicas, ...work } = workerCase;
  const { port } = replicas === 1 ? server : cluster;
  const load = { ...work, port, warmUp: work.orders / 2 };
  const rivals = [
    { name: "plexo", run: () => measure("plexo", replicas, load) },
    { name: "nats.js", run: () => measure("nats.js", replicas, load) },
  ];
  return {
    title: workerTitleOf(workerCase),
    how: `Made by \`npm run bench -- workers\` on ${machine}, ${rounds} rounds, nats.js ${npmVersion("@nats-io/transport-node")} and nats-server ${version}. The worker acks each order of a backlog after the stream has confirmed its invoice.`,
    unit: "jobs/s",
    higherIsBetter: true,
    figures: await processesSideBySide(rivals, rounds),
    targets: [{ ours: "plexo", rival: "nats.js", ...(work.handlerMs > 0 && { ratio: 0.9 }) }],
  };
}

/** Fills a new stream with orders, and lets a worker process them. Resolves with the jobs per second. */
async function measure(
  rival: string,
  replicas: number,
  load: Omit<Job, "role" | "name">,
): Promise<number> {
  const connection = await connect({ servers: `127.0.0.1:${load.port}` });
  const manager = await jetstreamManager(connection);
  const name = `bench-${++streamCount}`;
  await manager.streams.add({ name, subjects: [`${name}.>`], num_replicas: replicas });
  // In a cluster, a worker that is connected to the stream's leader saves a hop.
  const leader =
    replicas === 1 ? undefined : await cluster.leaderOf(() => manager.streams.info(name));
  const client = manager.jetstream();
  const count = load.warmUp + load.orders;
  for (let first = 0; first < count; first += 1_000) {
    const publish = (_: unknown, index: number): Promise<unknown> =>
      client.publish(`${name}.shop.Order.json`, JSON.stringify({ id: first + index }));
    await Promise.all(Array.from({ length: Math.min(1_000, count - first) }, publish));
  }
  const job: Job = { ...load, port: leader?.port ?? load.port, role: "worker", name };
  const entrant = nodeEntrant(new URL("./workers/end.js", import.meta.url), rival, count);
  const elapsedNs = await runEnds(entrant, (start) => Promise.resolve(void start(job)));
  const { state } = await manager.streams.info(name);
  if (state.messages !== 2 * count) throw new Error(`${rival} has left ${state.messages} messages`);
  await manager.streams.delete(name);
  await connection.close();
  return (load.orders / elapsedNs) * 1e9;
}
