/** The brewery's types, in all versions. */
import { Namespace, Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

export type Message<Value = number> = { tank: string; serial: string; value: Value; note?: string };

export const brewery = new Namespace("dev.brewery");
const kept = { keep: ({ tank }: Message) => tank };

function typeOf<Value>(name: string, value: z.ZodType<Value, Value>, options = {}) {
  const text = z.string();
  const schema = z.object({ tank: text, serial: text, value, note: text.optional() });
  return new Neuron<Message<Value>>(name, brewery, jsonCodec(schema), options);
}

export const setPointUpTo = (max = 99) =>
  typeOf("SetPoint", z.number().max(max).meta({ unit: "°C" }), { ...kept, durable: true });
export const valveWith = (positions: string[]) => typeOf("Valve", z.enum(positions), kept);
export const pressureIn = (unit: string) => typeOf("Pressure", z.number().meta({ unit }), kept);

const tenths = z.codec(z.number(), z.number(), { decode: (n) => n / 10, encode: (n) => n * 10 });
export const Level = typeOf("Level", tenths, kept);
export const Bubble = typeOf("Bubble", z.number());

const questionOf = (name: string) =>
  new Question(typeOf(name, z.number()), typeOf(`${name}Done`, z.number()));
export const [Adjust, Dose, Rinse] = ["Adjust", "Dose", "Rinse"].map(questionOf);
