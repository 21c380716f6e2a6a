/** The readings of eight tanks, each of which has one every 10 s. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export const tankCount = 8;
export const stepMs = 10_000 / tankCount;
/** The readings repeat after this time. */
export const cycleMs = 7 * 3_600_000;

export const readingSchema = z.object({
  tank: z.string(),
  celsius: z.number().meta({ unit: "°C" }),
});
export const Temperature = new Neuron("Temperature", "dev.brewery", jsonCodec(readingSchema), {
  keep: "tank",
});

export function readingOf(sequence: number): z.infer<typeof readingSchema> {
  const index = sequence % tankCount;
  const phase = (2 * Math.PI * sequence * stepMs) / cycleMs;
  const noise = 0.05 * Math.sin(7_919 * phase);
  const celsius = 4 + 2 * index + 0.4 * Math.sin(phase) + noise;
  return { tank: `T${index + 1}`, celsius: Math.round(100 * celsius) / 100 };
}
