// publisher.mjs
import { Plexus } from "plexo";
import { Temperature, url } from "./shared.mjs";

const plexus = await Plexus.open(url);
await plexus.ready(Temperature); // Waits for a subscriber.
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
await plexus.close();
