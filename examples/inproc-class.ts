/**
 * Sends an instance of a class inside one process. Its class determines the neuron, and it arrives as
 * it is.
 */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

class Pour {
  // The name in the address. By default that is the name of the class, which a minifier may change.
  static readonly typeName = "Pour";
  readonly tank: string;
  readonly litres: number;

  constructor(tank: string, litres: number) {
    this.tank = tank;
    this.litres = litres;
  }

  get glasses(): number {
    return Math.floor(this.litres / 0.5);
  }
}

// For other processes: the schema makes a Pour from JSON, and `toWire` makes that JSON from a Pour.
const pourJson = z
  .object({ tank: z.string(), litres: z.number().positive() })
  .transform(({ tank, litres }) => new Pour(tank, litres));
const codec = jsonCodec(pourJson, { toWire: ({ tank, litres }) => ({ tank, litres }) });
const Pours = new Neuron(Pour, "dev.plexo.examples", codec);

await using plexus = new Plexus();

plexus.react(Pours, (pour) => console.log(`${pour.glasses} glasses from tank ${pour.tank}`));

await plexus.transmit(new Pour("A", 2.5));
