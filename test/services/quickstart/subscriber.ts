/** The quickstart's subscriber: `subscriber.js URL`. It prints lines of JSON until its input ends. */
import { once } from "node:events";
import { openGanglion, Plexus } from "plexo";
import { type Reading, temperatureOf } from "./shared.ts";

export type Line =
  | { readonly event: "subscribed" }
  | ({ readonly event: "handled" } & Reading)
  | { readonly event: "incident"; readonly kind: string; readonly message: string };

const print = (line: Line): void => console.log(JSON.stringify(line));

const plexus = new Plexus({ ganglia: [await openGanglion(process.argv[2] ?? "")] });
plexus.on("incident", ({ kind, message }) => print({ event: "incident", kind, message }));
const Temperature = temperatureOf("celsius");
await plexus.react(Temperature, (reading) => print({ event: "handled", ...reading })).ready;
print({ event: "subscribed" });
await once(process.stdin.resume(), "end");
await plexus.close();
