/** Measures durable values: confirmed updates, the time to restore them, and their size on disk. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NatsServer } from "../../test/support/nats-server.ts";
import type { MosquittoProgram } from "../../test/support/set-up/mosquitto.ts";
import { Broker } from "../kept/broker.ts";
import { jsonBytes } from "../kept/reading.ts";
import type { Section } from "../report.ts";
import { summary } from "../side-by-side.ts";
import { nodeEntrant } from "../wire/entrant.ts";
import { runEnds } from "../wire/run-ends.ts";
import { type DurableJob, inFlight, type rivals } from "./rivals.ts";

/** A rival's files, and its server if it has one. */
interface Site {
  readonly name: keyof typeof rivals;
  readonly directory: string;
  port(): number;
  stop(): Promise<void>;
  start(): Promise<void>;
}

interface Round {
  readonly name: string;
  readonly updatesPerSecond: number;
  readonly openMs: number;
  readonly restoreMs: number;
  readonly sizeRatio: number;
}

const bound = "the bound";

export async function durableSections(
  made: string,
  roundCount: number,
  keys: number,
  natsFile: string,
  mosquitto: MosquittoProgram,
): Promise<readonly Section[]> {
  const folder = mkdtempSync(join(tmpdir(), "plexo-durable-"));
  const brokerFolder = join(folder, "mosquitto");
  mkdirSync(brokerFolder);
  await using nats = await NatsServer.start(natsFile, { jetstream: true });
  let broker = await Broker.start(mosquitto, brokerFolder);
  const nothing = () => Promise.resolve();
  const sites: readonly Site[] = [
    {
      name: "plexo",
      directory: join(folder, "plexo"),
      port: () => 0,
      stop: nothing,
      start: nothing,
    },
    {
      name: "mosquitto",
      directory: brokerFolder,
      port: () => broker.port,
      stop: () => broker[Symbol.asyncDispose](),
      async start() {
        broker = await Broker.start(mosquitto, brokerFolder);
      },
    },
    {
      name: "NATS bucket",
      directory: nats.path("store"),
      port: () => nats.port,
      stop: () => nats.stop(),
      start: () => nats.restart(),
    },
  ];
  const rounds: Round[] = [];
  try {
    for (const site of sites) await elapsedMs(site, "writer", keys, keys);
    for (let round = 0; round < roundCount; round++) {
      for (const site of sites) rounds.push(await measure(site, keys));
    }
  } finally {
    await broker[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  }

  const compared = (figure: Exclude<keyof Round, "name">, limit: number) => {
    const figuresOf = (name: string) =>
      rounds.filter((round) => round.name === name).map((round) => round[figure]);
    const rows = [
      ...sites.map(({ name }) => summary(name, figuresOf(name))),
      summary(bound, [limit]),
    ];
    return {
      figures: new Map(rows.map((row) => [row.name, row])),
      targets: [
        { ours: "plexo", rival: bound, ratio: 1 },
        { ours: "plexo", rival: "mosquitto" },
        { ours: "plexo", rival: "NATS bucket" },
      ],
    };
  };
  const setting = `${made} ${roundCount} rounds. The store has ${keys.toLocaleString("en")} keys, each with ${jsonBytes} B of JSON.`;
  return [
    {
      title: "Durable values, updates",
      how: `${setting} One process updates ${updatesOf(keys).toLocaleString("en")} of them, with ${inFlight.toLocaleString("en")} unconfirmed updates in flight. plexo: \`fileStore\`, which confirms after \`fdatasync\`; the time includes a compaction. mosquitto: retained messages at QoS 1, with persistence. NATS bucket: a key-value bucket with file storage. Neither server calls \`fsync\` before it acknowledges: by default mosquitto saves every 30 minutes and at shutdown, and nats-server flushes on a timer.`,
      unit: "updates/s",
      higherIsBetter: true,
      ...compared("updatesPerSecond", 10_000),
    },
    {
      title: "Durable values, opening",
      how: `${setting} The time until the values can be served again, after a clean shutdown and with the files in the page cache. plexo: \`new Plexus\` in a new process, which restores all values without decoding them. The others: the start of the server, plus a client's connection.`,
      unit: "ms",
      higherIsBetter: false,
      ...compared("openMs", 1_000),
    },
    {
      title: "Durable values, restoring",
      how: `${setting} The time until a new process has decoded all values, after a clean shutdown and with the files in the page cache. plexo: from \`new Plexus\`. The others: the start of the server, plus the time from when the client connects.`,
      unit: "ms",
      higherIsBetter: false,
      ...compared("restoreMs", 1_000),
    },
    {
      title: "Durable values, size on disk",
      how: `${setting} The size of the files over that of the JSON alone. plexo: the largest size of its file during the updates, sampled every 5 ms; a compaction briefly needs room for a second, smaller file. The others: after a clean shutdown.`,
      unit: "times the live data",
      higherIsBetter: false,
      ...compared("sizeRatio", 3),
    },
  ];
}

/** A little more than plexo appends between two compactions. */
function updatesOf(keys: number): number {
  return Math.round(keys * 0.41);
}

async function measure(site: Site, keys: number): Promise<Round> {
  const updates = updatesOf(keys);
  let peakBytes = 0;
  const sample = (): void => {
    peakBytes = Math.max(peakBytes, statSync(join(site.directory, "values.db")).size);
  };
  const sampler = site.name === "plexo" ? setInterval(sample, 5) : undefined;
  const writeMs = await elapsedMs(site, "writer", keys, updates).finally(() =>
    clearInterval(sampler),
  );
  await site.stop();
  const bytes = Math.max(peakBytes, bytesIn(site.directory));
  const startedMs = performance.now();
  await site.start();
  const startMs = performance.now() - startedMs;
  return {
    name: site.name,
    updatesPerSecond: (updates / writeMs) * 1_000,
    openMs: startMs + (await elapsedMs(site, "opener", keys, 0)),
    restoreMs: startMs + (await elapsedMs(site, "reader", keys, 0)),
    sizeRatio: bytes / (keys * jsonBytes),
  };
}

async function elapsedMs(site: Site, role: DurableJob["role"], keys: number, updates: number) {
  const { name, directory } = site;
  const job: DurableJob = { role, name: "Reading", port: site.port(), directory, keys, updates };
  const entrant = nodeEntrant(new URL("./end.js", import.meta.url), name, updates);
  return (await runEnds(entrant, async (start) => void start(job))) / 1e6;
}

function bytesIn(directory: string): number {
  return readdirSync(directory, { encoding: "utf8", recursive: true })
    .map((name) => statSync(join(directory, name)))
    .reduce((sum, stats) => sum + (stats.isFile() ? stats.size : 0), 0);
}
