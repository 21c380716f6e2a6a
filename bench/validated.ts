/**
 * `npm run bench -- validated`: the CPU time of a message that zod validates, on each transport:
 * plain and kept. On Linux, a second table compares kept values with NATS's key-value store. With
 * `--quick` the runs are short, and their results are not saved.
 */
import { execFile } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { freePort } from "../test/support/free-port.ts";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpMosquitto } from "../test/support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { Broker } from "./kept/broker.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { type Job, kinds, type Measurement } from "./validated/job.ts";
import { keyValueResults } from "./validated/key-value.ts";
import { titleOf } from "./validated/table.ts";

const isQuick = process.argv.includes("--quick");
await using server = await NatsServer.start((await setUpNatsServer()).file);
await using broker = await Broker.start(await setUpMosquitto());

const host = "127.0.0.1";
const transports: Readonly<Record<string, (port: number) => Pick<Job, "urls" | "peer">>> = {
  pair: (port) => ({ urls: [`pair://${host}:${port}?bind`, `pair://${host}:${port}`] }),
  "pub/sub": (port) => ({
    urls: [`pubsub://${host}:${port}`, `pubsub://${host}:0?peers=${host}:${port}`],
  }),
  mesh: (port) => ({ urls: [`mesh://bench${port}?interface=${host}&port=0`] }),
  multicast: (port) => ({ urls: [`multicast://239.255.0.0/16:${port}?interface=${host}`] }),
  WebSocket: (port) => ({ urls: [`ws://${host}:${port}?bind`, `ws://${host}:${port}`] }),
  NATS: () => ({ urls: [`nats://${host}:${server.port}`], peer: "nats.js" }),
  MQTT: () => ({ urls: [`mqtt://${host}:${broker.port}?qos=0`], peer: "MQTT.js" }),
};

const program = fileURLToPath(new URL("./validated/end.js", import.meta.url));
const measurements: Measurement[] = [];
for (const [transport, at] of Object.entries(transports)) {
  const job: Job = {
    name: `plexo, ${transport}`,
    ...at(await freePort()),
    rounds: isQuick ? 1 : 3,
    runMs: isQuick ? 20 : 400,
  };
  const { stdout } = await promisify(execFile)(process.execPath, [program, JSON.stringify(job)], {
    timeout: 60_000,
  });
  // "as": the program prints nothing else.
  measurements.push(...(JSON.parse(stdout) as Measurement[]));
}

const sections = kinds.map(
  (kind): Section => ({
    title: titleOf(kind),
    how: "Sender and receiver share a process. The peers send the same headers, and validate with the same schema.",
    unit: "µs of CPU time",
    higherIsBetter: false,
    figures: new Map(
      measurements.filter((each) => each.kind === kind).map((each) => [each.name, each]),
    ),
    targets: [
      { ours: "plexo, NATS", rival: "nats.js", ratio: 1 },
      { ours: "plexo, MQTT", rival: "MQTT.js" },
    ],
  }),
);
await tell(sections, { keeps: !isQuick });
const isLinux = process.platform === "linux";
if (isLinux)
  await tell(await keyValueResults(isQuick ? 1 : 3, isQuick ? 0.05 : 1), { keeps: !isQuick });
