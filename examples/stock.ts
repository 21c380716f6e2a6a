/** The request and the reply of the storehouse. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const Stock = new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.string() })));
const Level = new Neuron("Level", brewery, jsonCodec(z.object({ bottles: z.number() })));

export const Count = new Question(Stock, Level, {
  failure: jsonCodec(z.object({ tanks: z.array(z.string()) })),
});
