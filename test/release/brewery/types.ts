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
/** Posted over HTTP. */
export const Gravity = typeOf("Gravity", z.number().meta({ unit: "°P" }), { keep: "tank" });
export const Bubble = typeOf("Bubble", z.number());

/** With `hasMoved`, the fields `value` and `target` have exchanged their numbers. */
export async function heat(hasMoved = false) {
  const { messageSchema, protobufCodec } = await import("plexo/protobuf");
  const fields = hasMoved ? ["target", "value"] : ["value", "target"];
  const definition = [
    "// dev.brewery.Heat\n",
    'syntax = "proto3";\n',
    "package dev.brewery;\n",
    "message Heat {",
    "  string tank = 1;",
    "  string serial = 2;",
    ...fields.map((field, index) => `  double ${field} = ${index + 3};`),
    "}\n",
  ].join("\n");
  type Heat = Message & { $typeName: string; target: number };
  return new Neuron("Heat", brewery, protobufCodec(messageSchema<Heat>(definition)), kept);
}

const questionOf = (name: string) =>
  new Question(typeOf(name, z.number()), typeOf(`${name}Done`, z.number()));
export const [Adjust, Dose, Rinse, Pump] = ["Adjust", "Dose", "Rinse", "Pump"].map(questionOf);
