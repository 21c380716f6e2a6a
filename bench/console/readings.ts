/** The types of the console's benchmarks. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { z } from "zod";

export interface Reading {
  readonly tank: string;
  readonly celsius: number;
  readonly bar: number;
}

/** Each type with an even number is kept, with a key for each tank. */
export function readingNeuron(number: number): Neuron<Reading> {
  const schema = z.object({
    tank: z.string(),
    celsius: z.number().meta({ unit: "°C" }),
    bar: z.number().meta({ unit: "bar" }),
  });
  const namespace = new Namespace(`dev.plant.hall${Math.floor(number / 25)}`);
  const keep = number % 2 === 0 && (({ tank }: Reading): string => tank);
  return new Neuron(`Reading${number}`, namespace, jsonCodec(schema), { keep });
}

/** One value in the series of a million that is far from the others. */
export const spikeCelsius = 99;
