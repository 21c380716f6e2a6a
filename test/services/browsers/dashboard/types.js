/** What the dashboard's servers, devices and pages have in common. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { z } from "zod";

const space = new Namespace("dev.dashboard");
const reading = z.object({ tank: z.string(), celsius: z.number(), note: z.string().optional() });
const done = z.object({ by: z.string() });

export const Temperature = new Neuron("Temperature", space, jsonCodec(reading), { keep: "tank" });
export const Alarm = new Neuron("Alarm", space, jsonCodec(reading), { keep: "tank" });
export const SetTarget = new Question(
  new Neuron("Target", space, jsonCodec(reading)),
  new Neuron("Done", space, jsonCodec(done)),
  { key: "tank" },
);
export const WhoAmI = new Question(
  new Neuron("Who", space, jsonCodec(z.object({}))),
  new Neuron("Login", space, jsonCodec(z.string())),
);

export const customers = ["alpine", "baltic"];

/**
 * Each key contains its customer's name, so that a search of the traffic finds a leak.
 * @param {string} customer
 */
export function tanksOf(customer) {
  return Array.from({ length: 100 }, (_, index) => `${customer}-${index}`);
}
