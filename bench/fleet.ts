/**
 * `npm run bench -- fleet`: what nats-server delivers to 10, 100 and 1,000 programs, beside nats.js.
 * Numbers give other sizes, and `--quick` has only 10. `restart` instead watches 1,000 sensors for five minutes, and then
 * restarts the server.
 */
import process from "node:process";
import { NatsServer, type Traffic } from "../test/support/nats-server.ts";
import { setUpNatsServer } from "../test/support/set-up/nats-server.ts";
import { watchFleet } from "./fleet/restart.ts";
import { shapes } from "./fleet/shapes.ts";
import { machine } from "./machine.ts";
import { amount } from "./report.ts";
import { tell } from "./results-file.ts";

const isQuick = process.argv.includes("--quick");
const givenSizes = process.argv.slice(2).map(Number).filter(Number.isInteger);
const sizes = givenSizes.length > 0 ? givenSizes : isQuick ? [10] : [10, 100, 1_000];
const { file, version } = await setUpNatsServer();
// Each program listens for the end of the process.
process.setMaxListeners(0);

async function cell(
  measure: (server: NatsServer, size: number) => Promise<Traffic>,
  size: number,
): Promise<string> {
  await using server = await NatsServer.start(file);
  const { count, byteCount } = await measure(server, size);
  return count === 0 ? "0" : `${amount(count)} (${amount(byteCount / 1_000)} kB)`;
}

if (process.argv.includes("restart")) {
  await using server = await NatsServer.start(file);
  const text = await watchFleet(server, isQuick ? 10 : 1_000, isQuick ? 5_000 : 300_000);
  await tell([{ title: "Fleet: restart", text }], { keeps: !isQuick });
} else {
  const lines = [
    `| deliveries | ${sizes.map((size) => `${size.toLocaleString("en")} programs`).join(" | ")} | nats.js, 100 |`,
    `| --- |${" ---: |".repeat(sizes.length + 1)}`,
  ];
  for (const { name, plexo, rival } of shapes) {
    // These are counts, so the runs may disturb each other's timing. Only the largest needs the whole machine.
    const [small, large] = [sizes.slice(0, 2), sizes.slice(2)];
    const [rivals, ...cells] = await Promise.all([
      rival && cell(rival, 100),
      ...small.map((size) => cell(plexo, size)),
    ]);
    for (const size of large) cells.push(await cell(plexo, size));
    lines.push(`| ${name} | ${cells.join(" | ")} | ${rivals ?? ""} |`);
    console.error(lines.at(-1));
  }
  lines.push(
    "",
    `Made by \`npm run bench -- fleet ${sizes.join(" ")}\` on ${machine}, with nats-server ${version}.`,
  );
  await tell([{ title: "Fleet", text: lines.join("\n") }], { keeps: !isQuick });
}
