import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const reading = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));

export const Temperature = new Neuron("Temperature", brewery, reading, { keep: "tank" });

export const Pour = new Question(
  new Neuron("Pour", brewery, jsonCodec(z.object({ beer: z.string() }))),
  new Neuron("Poured", brewery, jsonCodec(z.string())),
);
