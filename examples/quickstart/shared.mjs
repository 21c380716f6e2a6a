// shared.mjs
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const celsius = z.number().meta({ unit: "°C" });
const reading = jsonCodec(z.object({ tank: z.string(), celsius }));
export const Temperature = new Neuron("Temperature", "dev.brewery", reading);
export const url = process.argv[2] ?? "mesh://";
