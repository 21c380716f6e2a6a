/** The types with which the releases wrote the logs, recordings and lock files in test/golden/stored. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = new Namespace("dev.brewery");
const Reading = z.object({ tank: z.string(), degrees: z.number().meta({ unit: "°C" }) });
/** @param {z.ZodType} field */
const refinedWith = (field) => jsonCodec(z.object({ field }).refine(() => true));

export const Temperature = new Neuron("Temperature", brewery, jsonCodec(Reading), {
  keep: ({ tank }) => tank,
});
export const Recursive = new Neuron("Recursive", brewery, refinedWith(z.json()));
export const Custom = new Neuron("Custom", brewery, refinedWith(z.custom(() => true)));
export const Patterned = new Neuron("Patterned", brewery, refinedWith(z.email()));
