/** `node probe.js TANK CELSIUS`: sends the `Temperature` of docs/python.md to the mesh. */
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const [tank, celsius] = process.argv.slice(2);
const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number().meta({ unit: "°C" }) }));
const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), codec, {
  keep: "tank",
});
const plexus = new Plexus({ name: `probe-${tank}`, ganglia: [await openGanglion("mesh://")] });
setInterval(() => {
  plexus.transmit(Temperature, { tank, celsius: Number(celsius) }).catch(console.error);
}, 1_000);
