/** The messages of the recording benchmark. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";

export const payloadBytes = 200;
export const ratePerSecond = 100_000;

export interface Sample {
  readonly sensor: string;
  readonly timeMs: number;
  readonly celsius: number;
  readonly acceleration: readonly number[];
  readonly note: string;
}

export const sampleNeuron: Neuron<Sample> = new Neuron(
  "Sample",
  new Namespace("dev.plant"),
  jsonCodec<Sample>(),
);

/** Readings with noise. They fill several chunks, so that no chunk has one twice. */
export function makeSamples(): Sample[] {
  const noise = (): number => Math.round(20_000 * Math.random() - 10_000) / 1_000;
  return Array.from({ length: 50_000 }, (_, index) => {
    const sample = {
      sensor: `hall-${index % 4}/pump-${index % 25}`,
      timeMs: 1_800_000_000_000 + index,
      celsius: Math.round(2_000 + 10 * noise()) / 100,
      acceleration: Array.from({ length: 9 }, noise),
      note: "",
    };
    return { ...sample, note: "running".padEnd(payloadBytes - JSON.stringify(sample).length) };
  });
}
