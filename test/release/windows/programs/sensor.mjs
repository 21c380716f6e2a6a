// Publishes the argument as a kept value, until it is killed.
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const Temperature = new Neuron("Temperature", "dev.brewery", codec, { keep: "tank" });

const plexus = await Plexus.open("mesh://?open");
await plexus.ready(Temperature);
await plexus.transmit(Temperature, { tank: "Gärtank", celsius: Number(process.argv[2]) });
