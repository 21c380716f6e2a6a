/**
 * `npm run bench -- fleet`: what nats-server delivers to 10, 100 and 1,000 programs, beside mosquitto and nats.js.
 * Numbers give other sizes, and `--quick` has only 10. Names select rows, as in `fleet start nodes 100`: `start`,
 * `sensors`, `readers`, `serve`, `nodes`, `services`, `protected`, `all-respond` and `replicas`.
 * Only a table with all rows is saved.
 *
 * `restart` instead watches 1,000 sensors for a minute, and then restarts nats-server. `restart-mqtt` does the same
 * with mosquitto.
 */
import process from "node:process";
import { parseArgs } from "node:util";
import { NoAnswerError } from "plexo";
import { type BrokerProgram, mosquittoProgram, natsProgram } from "./fleet/brokers.ts";
import { watchFleet } from "./fleet/restart.ts";
import { type Measure, type Shape, shapes } from "./fleet/shapes.ts";
import { amount } from "./report.ts";
import { tell } from "./results-file.ts";

const restarts = { restart: natsProgram, "restart-mqtt": mosquittoProgram };
const { values, positionals } = parseArgs({
  options: { quick: { type: "boolean" } },
  allowPositionals: true,
});
const isQuick = values.quick === true;
const isSize = (argument: string): boolean => /^\d+$/.test(argument);
const names = positionals.filter((argument) => !isSize(argument));
const givenSizes = positionals.filter(isSize).map(Number);
const sizes = givenSizes.length > 0 ? givenSizes : isQuick ? [10] : [10, 100, 1_000];
/** The size of the columns for mosquitto and nats.js. */
const comparedSize = isQuick ? 10 : 100;

const knownNames = [...shapes.map(({ name }) => name), ...Object.keys(restarts)];
const unknown = names.find((name) => !knownNames.includes(name));
if (unknown !== undefined) {
  throw new Error(`no part is called ${unknown}; there are ${knownNames.join(", ")}`);
}
// Each program listens for the end of the process.
process.setMaxListeners(0);

const chosen = shapes.filter(({ name }) => names.length === 0 || names.includes(name));
if (chosen.length > 0) {
  const keeps = !isQuick && chosen.length === shapes.length;
  await tell([{ title: "Fleet", text: await table(chosen) }], { keeps });
}
for (const [name, setUp] of Object.entries(restarts)) {
  if (!names.includes(name)) continue;
  const text = await watchFleet(await setUp(), Math.max(...sizes), isQuick ? 5_000 : 60_000);
  await tell([{ title: `Fleet: ${name}`, text }], { keeps: !isQuick });
}

async function table(rows: readonly Shape[]): Promise<string> {
  const nats = await natsProgram();
  const mosquitto = await mosquittoProgram({ countsTraffic: true });
  const columns = [
    ...sizes.map((size) => `${size.toLocaleString("en")} programs`),
    `mosquitto, ${comparedSize}`,
    `nats.js, ${comparedSize}`,
  ];
  const lines = [
    `| deliveries | ${columns.join(" | ")} |`,
    `| --- |${" ---: |".repeat(columns.length)}`,
  ];
  for (const { title, plexo, rival } of rows) {
    // One at a time, because a slower run counts more heartbeats.
    const cells: string[] = [];
    for (const size of sizes) cells.push(await cell(nats, plexo, size));
    cells.push(await cell(mosquitto, plexo, comparedSize));
    cells.push(rival === undefined ? "" : await cell(nats, rival, comparedSize));
    lines.push(`| ${title} | ${cells.join(" | ")} |`);
    console.error(lines.at(-1));
  }
  const command = ["npm run bench -- fleet", ...positionals].join(" ");
  lines.push("", `Made by \`${command}\`, with ${nats.name} and ${mosquitto.name}.`);
  return lines.join("\n");
}

async function cell(program: BrokerProgram, measure: Measure, size: number): Promise<string> {
  await using broker = await program.start();
  try {
    const { count, byteCount } = await measure(broker, size);
    return count === 0 ? "0" : `${amount(count)} (${amount(byteCount / 1_000)} kB)`;
  } catch (cause) {
    // A fleet that overloads the machine is a result too.
    if (cause instanceof NoAnswerError) return `failed: \`${cause.reason}\``;
    throw cause;
  }
}
