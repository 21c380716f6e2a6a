/**
 * `npm run bench -- catch-up`: a restarted logger gets a day of readings, beside MQTT.js with QoS 1 and a
 * persistent session. Also measures what `historyMs` costs the sender. With `--quick` the runs are short,
 * and the result is not saved.
 */
import { parseArgs } from "node:util";
import { setUpMosquitto } from "../test/support/set-up/mosquitto.ts";
import { mqttCatchUpMs, plexoCatchUpMs } from "./catch-up/loggers.ts";
import { heldOverheadBytes } from "./catch-up/sender-cost.ts";
import { catchUpTable, catchUpTitle } from "./catch-up/table.ts";
import { Broker } from "./kept/broker.ts";
import { machine } from "./machine.ts";
import { tell } from "./results-file.ts";
import { processesSideBySide } from "./side-by-side.ts";
import { npmVersion } from "./versions.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const rounds = isQuick ? 1 : 3;
const readingCount = 86_400;

const mosquitto = await setUpMosquitto();
await using broker = await Broker.start(mosquitto);
const brokerUrl = `mqtt://127.0.0.1:${broker.port}`;
const meshUrl = "mesh://catch-up?interface=127.0.0.1";

console.log(`Made by \`npm run bench -- catch-up\` on ${machine}.\n`);
const overheadBytes = await heldOverheadBytes(meshUrl, readingCount);
const loggers = [
  { name: "plexo on a mesh", run: () => plexoCatchUpMs(meshUrl, readingCount) },
  { name: "plexo on mosquitto", run: () => plexoCatchUpMs(brokerUrl, readingCount) },
  {
    name: `MQTT.js ${npmVersion("mqtt")} on mosquitto ${mosquitto.version}`,
    run: () => mqttCatchUpMs(brokerUrl, readingCount),
  },
];
const text = catchUpTable({
  readingCount,
  overheadBytes,
  catchUpMs: await processesSideBySide(loggers, rounds),
});
await tell([{ title: catchUpTitle, text }], { keeps: !isQuick });
