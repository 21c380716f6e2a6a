/** Has a deliberate bug for the console to find: it misspells its type, and so receives nothing. */
import { Neuron } from "plexo";
import { join } from "../program.ts";
import { cellar, reading } from "../types.ts";

const plexus = await join("panel");
const Temprature = new Neuron("Temprature", cellar, reading);
plexus.react(Temprature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));
