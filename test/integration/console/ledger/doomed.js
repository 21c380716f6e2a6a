/** Sends one temperature to a subscriber, and then waits to be killed. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const [url, value] = process.argv.slice(2);
const codec = jsonCodec(z.object({ tank: z.string(), v: z.number() }));
const Temperature = new Neuron("Temperature", "dev.brewery", codec, { keep: "tank" });
const plexus = await Plexus.open(url, { name: "doomed" });
await plexus.ready(Temperature, { receivers: 1, watchers: true });
await plexus.transmit(Temperature, { tank: "C", v: Number(value) });
