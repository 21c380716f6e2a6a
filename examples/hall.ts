/** Tells which doors are open. Each is told only when that changes: a panel may be started later. */
import { setTimeout } from "node:timers/promises";
import { Plexus } from "plexo";
import { Door } from "./door.ts";

const url = process.argv[2] ?? "pubsub://127.0.0.1:5570";
await using plexus = await Plexus.open(url);
const ending = new AbortController();
process.once("SIGINT", () => ending.abort());

const names = ["front", "back", "cellar"] as const;
for (const name of names) await plexus.transmit(Door, { name, isOpen: false });
console.log(`${names.join(", ")}: closed`);

for (let step = 0; !ending.signal.aborted; step += 1) {
  const name = names[step % names.length] ?? "front";
  if (step % 5 === 4) {
    // Nobody knows whether a door is open while it is being repaired.
    plexus.withdraw(Door, name);
    console.log(`${name}: under repair`);
  } else {
    const isOpen = step % 2 === 0;
    await plexus.transmit(Door, { name, isOpen });
    console.log(`${name}: ${isOpen ? "open" : "closed"}`);
  }
  await setTimeout(1_000);
}
