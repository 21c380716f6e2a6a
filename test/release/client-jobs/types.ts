/** The job that machines send and workers book. machines.py has the same type. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export const Sale: Neuron<{ id: string }> = new Neuron(
  "Sale",
  "shop",
  jsonCodec(z.object({ id: z.string() })),
);
