/**
 * `npm run bench -- mqtt`: plexo on mosquitto, compared with the client library that it uses.
 * With `--quick` the runs are short, and their results are not saved.
 */
import process from "node:process";
import { setUpMosquitto } from "../test/support/set-up/mosquitto.ts";
import { Broker } from "./kept/broker.ts";
import { machine } from "./machine.ts";
import { mqttEntrants } from "./pair/entrants.ts";
import { runJob } from "./pair/run-job.ts";
import type { Section } from "./report.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";
import { throughput } from "./wire/throughput.ts";

const isQuick = process.argv.includes("--quick");
const rounds = isQuick ? 1 : 3;
const program = await setUpMosquitto();
await using broker = await Broker.start(program);
const made = `Made by \`npm run bench -- mqtt\` on ${machine}, ${rounds} rounds, MQTT.js ${npmVersion("mqtt")} and mosquitto ${program.version}.`;
const sections: Section[] = [];
for (const qos of [0, 1] as const) {
  sections.push({
    title: `MQTT, one way, 64 B, QoS ${qos}`,
    how: `${made} Two processes and the broker, over loopback. Both send an id and a topic hash as user properties, and obey the broker's receive maximum. plexo has a plexus at both ends.`,
    unit: "messages/s",
    higherIsBetter: true,
    figures: await throughput(
      mqttEntrants(broker.port, qos),
      rounds,
      isQuick ? 0.25 : 1,
      (entrant, load) => runJob(entrant, { scenario: "one way", payloadBytes: 64, ...load }),
    ),
    targets: [{ ours: `plexo raw, QoS ${qos}`, rival: `MQTT.js, QoS ${qos}`, ratio: 0.9 }],
  });
}
await tell(sections, { keeps: !isQuick });
