/**
 * `npm run bench -- devices`: a server with thousands of devices that publish and answer, beside
 * Socket.IO. It needs over 10,000 open files. `--quick` has 100 devices, and its results are not saved.
 */
import { parseArgs } from "node:util";
import { measure } from "./devices/measure.ts";
import { devicesTitle, tableHead, tableLine } from "./devices/table.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";

const { values } = parseArgs({
  options: { quick: { type: "boolean" } },
});
const isQuick = values.quick === true;
const runs = [
  ["plexo serve --log", 1_000],
  ["ClientServer", 500],
  ["ClientServer", 6_000],
  ["ClientServer", 10_000],
] as const;

const lines = [...tableHead];
for (const [name, fullCount] of isQuick ? runs.slice(0, 2) : runs) {
  const [count, seconds] = isQuick ? [100, 1] : [fullCount, 10];
  const rival = await measure("Socket.IO", count, seconds);
  lines.push(tableLine(rival), tableLine(await measure(name, count, seconds), rival));
  console.error(lines.slice(-2).join("\n"));
}
lines.push("", `With Socket.IO ${npmVersion("socket.io")}.`);
const text = lines.join("\n");
await tell([{ title: devicesTitle, text }], { keeps: !isQuick });
