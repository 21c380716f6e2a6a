/** A module for `--types`, with a rule that no announced schema can express. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const band = z
  .object({ tank: z.string(), low: z.number(), high: z.number() })
  .refine(({ low, high }) => low < high, "low must be below high");

export const Band = new Neuron("Band", new Namespace("dev.brewery"), jsonCodec(band), {
  keep: "tank",
  durable: true,
});
