/** The quickstart's publisher: `publisher.js URL VERSION DEGREES [ready]`. */
import { openGanglion, Plexus } from "plexo";
import { temperatureOf, type Version } from "./shared.ts";

const [url = "", version, degrees, mode] = process.argv.slice(2);
// "as": the test passes a version.
const Temperature = temperatureOf(version as Version);

const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
const awaitsReady = mode === "ready";
if (awaitsReady) await plexus.ready(Temperature);
await plexus.transmit(Temperature, { tank: "A", degrees: Number(degrees) });
// Without `ready`, `close` also waits for the connection, which a busy machine can delay.
await plexus.close(awaitsReady ? {} : { lingerMs: 30_000 });
