/** Shows the doors of hall: at once how they are now, then each change. What may be outdated is grey. */
import { styleText } from "node:util";
import { Plexus } from "plexo";
import { Door } from "./door.ts";

const url = process.argv[2] ?? "pubsub://?peers=127.0.0.1:5570";
await using plexus = await Plexus.open(url);
const doors = plexus.state(Door);
await doors.ready;
console.log(`${doors.size} doors`);

process.once("SIGINT", () => doors.close());
for await (const { key, value, isStale } of doors) {
  const now = value === undefined ? "unknown" : value.isOpen ? "open" : "closed";
  // Stale: the hall has closed, or is not heard.
  console.log(isStale ? styleText("gray", `${key}: ${now} when last heard of`) : `${key}: ${now}`);
}
