// publisher.mjs
import { openGanglion, Plexus } from "plexo";
import { Temperature, url } from "./shared.mjs";

const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
await plexus.ready(Temperature); // Waits for a subscriber.
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
await plexus.close();
