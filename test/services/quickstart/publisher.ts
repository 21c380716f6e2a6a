/** The quickstart's publisher: `publisher.js URL VERSION DEGREES [ready]`. */
import { openGanglion, Plexus } from "plexo";
import { temperatureOf, type Version } from "./shared.ts";

const [url = "", version, degrees, ready] = process.argv.slice(2);
// "as": the test passes a version.
const Temperature = temperatureOf(version as Version);

const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
if (ready !== undefined) await plexus.ready(Temperature);
await plexus.transmit(Temperature, { tank: "A", degrees: Number(degrees) });
await plexus.close();
