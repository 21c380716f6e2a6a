/**
 * `npm run bench -- websocket`: plexo beside Socket.IO and bare `ws`, in Chromium and with 1,000
 * clients. The part `dashboard` measures `plexo/client`, and needs over 10,000 open files. The parts
 * `page` and `crowd` measure a plexus in the page. With `--quick` the runs are short, and their results
 * are not saved.
 */
import process from "node:process";
import { machine } from "./machine.ts";
import { tell } from "./results-file.ts";
import { npmVersion } from "./versions.ts";
import { crowd } from "./websocket/crowd.ts";
import { dashboard } from "./websocket/dashboard.ts";
import { inChromium } from "./websocket/in-chromium.ts";

const isQuick = process.argv.includes("--quick");
const made = `Made by \`npm run bench -- websocket\` on ${machine}, with Socket.IO ${npmVersion("socket.io")} and ws ${npmVersion("ws")}.`;
const parts = Object.entries({ dashboard, page: inChromium, crowd });
const named = parts.filter(([name]) => process.argv.includes(name));
const chosen = new Map(named.length > 0 ? named : parts);
for (const run of chosen.values()) {
  await tell(await run(made, isQuick), { keeps: !isQuick });
}
