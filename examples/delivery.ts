/**
 * Sends an instance of a class to another program. It arrives as an instance, and so do those inside
 * it.
 */
import { randomUUID } from "node:crypto";
import { Neuron, Plexus } from "plexo";
import { dataClass, listOf, structuredCloneCodec } from "plexo/structured-clone";

class Cask {
  readonly beer: string;
  readonly litres: number;

  constructor(beer: string, litres: number) {
    this.beer = beer;
    this.litres = litres;
  }
}

class Delivery {
  readonly id = randomUUID();
  readonly at = new Date();
  readonly casks: Cask[];

  constructor(...casks: Cask[]) {
    this.casks = casks;
  }

  get litres(): number {
    return this.casks.reduce((sum, { litres }) => sum + litres, 0);
  }
}

// The fields that are sent. Both sides check them, and the compiler compares them with the class.
const cask = dataClass(Cask, { beer: "string", litres: "number" });
const delivery = dataClass(Delivery, { id: "uuid", at: "date", casks: listOf(cask) });
const namespace = "dev.plexo.examples";
const Deliveries = new Neuron(Delivery, namespace, structuredCloneCodec(delivery));

const port = process.argv[2] ?? "5580";
await using pub = await Plexus.open(`pair://127.0.0.1:${port}?bind`);
await using brewery = await Plexus.open(`pair://127.0.0.1:${port}`);

pub.react(Deliveries, (arrived) => {
  console.log(`${arrived.litres} litres in ${arrived.casks.length} casks`);
  console.log(`a Delivery: ${arrived instanceof Delivery}, a Date: ${arrived.at instanceof Date}`);
});

await brewery.transmit(Deliveries, new Delivery(new Cask("pils", 50), new Cask("stout", 30)));
