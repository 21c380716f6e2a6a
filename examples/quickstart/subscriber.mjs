// subscriber.mjs
import { openGanglion, Plexus } from "plexo";
import { Temperature, url } from "./shared.mjs";

const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
plexus.react(Temperature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));
