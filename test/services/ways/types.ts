/** The types of the scenes. program.py declares the same ones. */
import { Neuron, type NeuronOptions, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { namespace } from "../../support/neurons.ts";

export interface Reading {
  tank: string;
  value: number;
}

export type Type = Neuron<Reading>;

function typeOf(
  name: string,
  options: NeuronOptions<Reading> = {},
  value = z.number().max(1_000).meta({ unit: "°C" }),
): Type {
  return new Neuron(name, namespace, jsonCodec(z.object({ tank: z.string(), value })), options);
}

/** Shows that a link works. */
export const Probe: Type = typeOf("Probe");
export const Sample: Type = typeOf("Sample");
export const Heat: Type = typeOf("Heat", { keep: "tank" });
export const Hourly: Type = typeOf("Hourly", { keep: "tank", staleAfterMs: 3_600_000 });
/** Expires just after the values of a silent publisher would have turned stale. */
export const Brief: Type = typeOf("Brief", { keep: "tank", staleAfterMs: 5_000 });
export const Setting: Type = typeOf("Setting", { keep: "tank", durable: true });
export const Cool: Question<Reading, Reading> = new Question(typeOf("Cool"), typeOf("Cooled"));

/** Other versions of `Heat`, for the site. */
export const UnlimitedHeat: Type = typeOf(
  "Heat",
  { keep: "tank" },
  z.number().meta({ unit: "°C" }),
);
export const FahrenheitHeat: Type = typeOf(
  "Heat",
  { keep: "tank" },
  z.number().max(1_000).meta({ unit: "°F" }),
);

export const a: Reading = { tank: "A", value: 11 };
export const b: Reading = { tank: "B", value: 18 };
export const c: Reading = { tank: "C", value: 4 };
export const tooHot: Reading = { tank: "A", value: 1_001 };
