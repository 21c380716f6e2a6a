/**
 * `npm run bench -- settings`: a page saves many settings on a distant NATS server. `--quick` has one
 * round, and its results are not saved.
 */
import { parseArgs } from "node:util";
import { NatsServer } from "../test/support/nats-server.ts";
import { Relay } from "../test/support/relay.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { tell } from "./results-file.ts";
import { measure, settingsTitle, tableHead } from "./settings/measure.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const rounds = isQuick ? 1 : 5;
const { file, version } = await setUpNatsServer();
await using nats = await NatsServer.start(file, { jetstream: true });
const relay = await Relay.open();
relay.target = { host: "127.0.0.1", port: nats.port };
relay.delayMs = 20;
const url = `nats://127.0.0.1:${relay.address.port}?stream=SITE`;
const lines = [...tableHead];
for (const count of isQuick ? [100] : [100, 1_000]) lines.push(await measure(url, count, rounds));
relay.close();
const note = `Measured in ${rounds} rounds, with nats-server ${version}.`;
const text = [...lines, "", note].join("\n");
await tell([{ title: settingsTitle, text }], { keeps: !isQuick });
