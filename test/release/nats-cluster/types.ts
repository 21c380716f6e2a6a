/** The types that all programs of the site share. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export interface Setting {
  id: string;
  value: number;
}

const setting = jsonCodec(z.object({ id: z.string(), value: z.number() }));
const job = jsonCodec(z.object({ id: z.number() }));

export const settingTypes: readonly Neuron<Setting>[] = Array.from(
  { length: 100 },
  (_, index) => new Neuron(`Setting${index}`, "site", setting, { keep: "id", durable: true }),
);
export const Order: Neuron<{ id: number }> = new Neuron("Order", "shop", job);
export const Invoice: Neuron<{ id: number }> = new Neuron("Invoice", "shop", job);
