/** A worker that can be restarted at any time. Start as many as you like. */
import { setTimeout } from "node:timers/promises";
import { Plexus } from "plexo";
import { Fill } from "./orders.ts";

const url = process.argv[2] ?? "mesh://";
const plexus = await Plexus.open(url);

// `close` finishes the running orders, and hands the waiting ones back to their requesters.
// Windows has no SIGTERM, so there the parent process sends a message.
for (const event of ["SIGINT", "SIGTERM", "message"]) {
  process.once(event, () => void plexus.close({ lingerMs: 10_000 }));
}

await plexus.answer(Fill, async ({ id }) => {
  console.log(`filling ${id}`);
  await setTimeout(20);
  return { worker: process.pid };
}).ready;
console.log("ready");
