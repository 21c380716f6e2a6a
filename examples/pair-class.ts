/** Sends an instance of a class over a TCP pair, with pickle and with JSON. It arrives with its methods. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { dataClass, pickleCodec } from "plexo/pickle";
import * as z from "zod";

class Pour {
  readonly tank: string;
  readonly litres: number;

  constructor(tank: string, litres: number) {
    this.tank = tank;
    this.litres = litres;
  }

  describe(): string {
    return `${Math.floor(this.litres / 0.5)} glasses from tank ${this.tank}`;
  }
}

const fields = dataClass(Pour, { tank: "string", litres: "number" }, { python: "__main__:Pour" });
const AsPickle = new Neuron(Pour, "dev.plexo.examples", pickleCodec(fields));
const schema = z.object({ tank: z.string(), litres: z.number() });
const AsJson = new Neuron(Pour, "dev.plexo.examples", jsonCodec(schema));

const port = process.argv[2] ?? "5580";
await using office = await Plexus.open(`pair://127.0.0.1:${port}?bind`);
office.react(AsPickle, (pour) => console.log(`pickle: ${pour.describe()}`));
office.react(AsJson, (pour) => console.log(`json: ${pour.describe()}`));

await using tap = await Plexus.open(`pair://127.0.0.1:${port}`);
await tap.transmit(AsPickle, new Pour("A", 2.5));
await tap.transmit(AsJson, new Pour("A", 2.5));
await tap.flush();
