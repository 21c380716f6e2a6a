/** One program for one process, one machine, a LAN and many networks: what changes is a URL. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";

interface Reading {
  readonly tank: string;
  readonly celsius: number;
}

const brewery = "dev.brewery";
const Temperature = new Neuron("Temperature", brewery, jsonCodec<Reading>());

const [url, tank = "A"] = process.argv.slice(2);
const plexus = url === undefined ? new Plexus() : await Plexus.open(url);
plexus.react(Temperature, (reading) => console.log(`tank ${reading.tank}: ${reading.celsius} °C`));

const measure = (): void => void plexus.transmit(Temperature, { tank, celsius: 11.4 });
measure();
// Other programs may start later, so this one keeps sending until Ctrl-C.
if (url !== undefined) setInterval(measure, 1_000);
