/** A publisher (the cellar) and a subscriber (the office) in one process. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

// Both sides share only the neuron: its namespace, type name and codec make up the topic.
const brewery = "dev.brewery";
const reading = z.object({ tank: z.string(), celsius: z.number() });
const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading));

// Reaches every program on this machine; with PLEXO_KEY or "mesh://?open", the local network.
const url = process.argv[2] ?? "mesh://";

await using office = await Plexus.open(url);
office.react(Temperature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));

await using cellar = await Plexus.open(url);
await cellar.ready(Temperature); // Waits for a subscriber: an earlier message would be lost.
await cellar.transmit(Temperature, { tank: "A", celsius: 11.4 });
await cellar.transmit(Temperature, { tank: "B", celsius: 19.8 });
