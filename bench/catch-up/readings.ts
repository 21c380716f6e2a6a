/** What the sensor of the benchmark sends. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

interface Reading {
  room: string;
  number: number;
  celsius: number;
}

export const Temperature: Neuron<Reading> = new Neuron(
  "Temperature",
  new Namespace("dev.brewery"),
  jsonCodec<Reading>(),
  {
    keep: "room",
    historyMs: 86_400_000,
  },
);

export function readingOf(number: number): Reading {
  return {
    room: "cellar",
    number,
    celsius: Math.round(2_000 + 500 * Math.sin(number / 600)) / 100,
  };
}
