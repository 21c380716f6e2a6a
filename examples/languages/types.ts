/** The types that the cellar and the gateway share. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const reading = z.object({ tank: z.string(), celsius: z.number().meta({ unit: "°C" }) });
export const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading), {
  keep: "tank",
  staleAfterMs: 180_000,
});
export const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(reading), { keep: "tank" });
export const Count = new Question(
  new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.string() }))),
  new Neuron("Level", brewery, jsonCodec(z.object({ bottles: z.int() }))),
);
