/**
 * `npm run bench -- websocket`: plexo beside Socket.IO and bare `ws`, in Chromium and with 1,000
 * clients. `page` or `crowd` runs one part. With `--quick` the runs are short, and their results
 * are not saved. `--publish` also replaces the WebSocket tables of bench/RESULTS.md.
 */
import { readFile, writeFile } from "node:fs/promises";
import process from "node:process";
import { machine } from "./machine.ts";
import { ResultReader } from "./results/reader.ts";
import { savedResults, tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";
import { crowd } from "./websocket/crowd.ts";
import { inChromium } from "./websocket/in-chromium.ts";
import { webSocketTable } from "./websocket/table.ts";

const isQuick = process.argv.includes("--quick");
const made = `Made by \`npm run bench -- websocket\` on ${machine}, with Socket.IO ${npmVersion("socket.io")} and ws ${npmVersion("ws")}.`;
const parts = Object.entries({ page: inChromium, crowd });
const named = parts.filter(([name]) => process.argv.includes(name));
for (const [, run] of named.length > 0 ? named : parts) {
  await tell(await run(made, isQuick), { keeps: !isQuick });
}

if (process.argv.includes("--publish")) {
  const file = new URL("../../bench/RESULTS.md", import.meta.url);
  const table = webSocketTable(new ResultReader(await savedResults()));
  const block = /(?<=<!-- websocket -->\n)[^]*?(?=<!-- end -->)/;
  await writeFile(file, (await readFile(file, "utf8")).replace(block, `\n${table}\n\n`));
}
