/**
 * `npm run bench -- kept`: kept values. Measures how soon a late subscriber has them, how soon they turn stale,
 * and how fast durable ones are written and restored. With `--quick` the runs are short, and their results
 * are not saved. `newcomer`, `stale` or `durable` runs only that part.
 */
import process from "node:process";
import { NatsServer } from "../test/support/nats-server.ts";
import { setUpMosquitto } from "../test/support/set-up/mosquitto.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { Broker } from "./kept/broker.ts";
import { newcomerSections } from "./kept/newcomer.ts";
import { silencedSections } from "./kept/silenced.ts";
import { durableSections } from "./kept-durable/sections.ts";
import { machine } from "./machine.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const [natsProgram, mqttProgram] = [await setUpNatsServer(), await setUpMosquitto()];
await using natsServer = await NatsServer.start(natsProgram.file, { jetstream: true });
await using broker = await Broker.start(mqttProgram);
const ports = { nats: natsServer.port, mqtt: broker.port };
const made = `Made by \`npm run bench -- kept\` on ${machine}, with nats-server ${natsProgram.version}, mosquitto ${mqttProgram.version} and mqtt ${npmVersion("mqtt")}, over loopback.`;

const parts: Readonly<Record<string, () => Promise<readonly Section[]>>> = {
  newcomer: () => newcomerSections(made, rounds, ports),
  stale: () => silencedSections(made, isQuick ? 1 : 3, ports),
  durable: () =>
    durableSections(
      made,
      isQuick ? 1 : 3,
      isQuick ? 10_000 : 100_000,
      natsProgram.file,
      mqttProgram,
    ),
};
const named = Object.keys(parts).filter((name) => process.argv.includes(name));
for (const [name, sections] of Object.entries(parts)) {
  if (named.length === 0 || named.includes(name)) await tell(await sections(), { keeps: !isQuick });
}
