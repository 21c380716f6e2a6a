/** The quickstart's publisher: `publisher.js URL VERSION DEGREES [RECEIVERS]`. */
import { openGanglion, Plexus } from "plexo";
import { temperatureOf, type Version } from "./shared.ts";

const [url = "", version, degrees, receivers] = process.argv.slice(2);
// "as": the test passes a version.
const Temperature = temperatureOf(version as Version);

const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
if (receivers === "default") await plexus.ready(Temperature);
else if (receivers !== undefined) await plexus.ready(Temperature, { receivers: Number(receivers) });
await plexus.transmit(Temperature, { tank: "A", degrees: Number(degrees) });
// Without `ready`, `close` also waits for the connection, which a busy machine can delay.
await plexus.close(receivers === undefined ? { lingerMs: 30_000 } : {});
