import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = new Namespace("dev.brewery");
const degrees = z.number().meta({ unit: "°C" });
const reading = jsonCodec(z.object({ tank: z.string(), degrees, number: z.int() }));
const command = jsonCodec(z.object({ tank: z.string(), number: z.int() }));

export const Temperature = new Neuron("Temperature", brewery, reading, {
  keep: "tank",
  staleAfterMs: 10_000,
  historyMs: 3_600_000,
});
export const OpenValve = new Question(
  new Neuron("OpenValve", brewery, command),
  new Neuron("Opened", brewery, command),
  { key: "tank" },
);
