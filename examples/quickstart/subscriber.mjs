// subscriber.mjs
import { Plexus } from "plexo";
import { Temperature, url } from "./shared.mjs";

const plexus = await Plexus.open(url);
plexus.react(Temperature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));
