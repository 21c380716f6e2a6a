/**
 * `npm run bench -- kept`: kept values. Measures how soon a newcomer has them, the heap that they take, how soon those of a
 * sender that has gone are stale, what their control messages cost, and how fast durable ones are
 * written and restored. With `--quick` the runs are short, and their results are not saved.
 * `newcomer`, `memory`, `stale`, `durable` or `traffic` runs only that part.
 */
import process from "node:process";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpMosquitto } from "../test/support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { Broker } from "./kept/broker.ts";
import { memorySections } from "./kept/memory.ts";
import { newcomerSections } from "./kept/newcomer.ts";
import { silencedSections } from "./kept/silenced.ts";
import { trafficSections } from "./kept-crowd/traffic.ts";
import { durableSections } from "./kept-durable/sections.ts";
import { machine } from "./machine.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 5;
const [natsProgram, mqttProgram] = [await setUpNatsServer(), await setUpMosquitto()];
await using natsServer = await NatsServer.start(natsProgram.file, { jetstream: true });
await using broker = await Broker.start(mqttProgram);
const ports = { nats: natsServer.port, mqtt: broker.port };
const made = `Made by \`npm run bench -- kept\` on ${machine}, with nats-server ${natsProgram.version}, mosquitto ${mqttProgram.version} and mqtt ${npmVersion("mqtt")}, over loopback.`;

const parts: Readonly<Record<string, () => Promise<readonly Section[]>>> = {
  newcomer: () => newcomerSections(made, rounds, ports),
  memory: () => memorySections(made, isQuick ? 10_000 : 100_000, ports),
  stale: () => silencedSections(made, isQuick ? 1 : 3, ports),
  durable: () =>
    durableSections(
      made,
      isQuick ? 1 : 3,
      isQuick ? 10_000 : 100_000,
      natsProgram.file,
      mqttProgram,
    ),
  traffic: () => {
    // Followers say that they still are some every 10 s.
    const times = isQuick
      ? { settleMs: 1_000, countMs: 2_000, counts: 1 }
      : { settleMs: 15_000, countMs: 10_000, counts: 2 };
    return trafficSections(made, isQuick ? [2, 10] : [2, 10, 100], times, natsProgram.file);
  },
};
const named = Object.keys(parts).filter((name) => process.argv.includes(name));
for (const [name, sections] of Object.entries(parts)) {
  if (named.length === 0 || named.includes(name)) await tell(await sections(), { keeps: !isQuick });
}
