/**
 * Sends an instance of a class over a TCP pair, with pickle and with JSON. It arrives with its methods.
 * Start it as `pair-class.js 5580 receive` and `pair-class.js 5580 send`, in either order. Without a
 * role, one process is both peers.
 */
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

const [port = "5580", role] = process.argv.slice(2);

async function receive(): Promise<Plexus> {
  const office = await Plexus.open(`pair://127.0.0.1:${port}?bind`);
  office.react(AsPickle, (pour) => console.log(`pickle: ${pour.describe()}`));
  office.react(AsJson, (pour) => console.log(`json: ${pour.describe()}`));
  return office;
}

async function send(): Promise<void> {
  await using tap = await Plexus.open(`pair://127.0.0.1:${port}`);
  await tap.transmit(AsPickle, new Pour("A", 2.5));
  await tap.transmit(AsJson, new Pour("A", 2.5));
  await tap.flush();
}

if (role === "receive") {
  await receive();
  console.log(`process ${process.pid} receives on port ${port}, until Ctrl-C`);
} else if (role === "send") {
  await send();
  console.log(`process ${process.pid} has sent a Pour with pickle and with JSON`);
} else if (role === undefined) {
  const office = await receive();
  await send();
  await office.close();
} else {
  console.error("usage: pair-class.js [PORT [receive|send]]");
  process.exitCode = 2;
}
