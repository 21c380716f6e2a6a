/** Versions of one type that read each other's payloads as wrong values. */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { z } from "zod";

const brewery = new Namespace("dev.brewery");

/** @param numbers The number of each `double` field. */
export function heatWith(numbers: Record<string, number>, options = {}, type = "Heat") {
  const fields = Object.entries(numbers).map(([name, number]) => `  double ${name} = ${number};\n`);
  const head = '// p.Heat\n\nsyntax = "proto3";\n\npackage p;\n\n';
  const text = `${head}message Heat {\n  string tank = 1;\n${fields.join("")}}\n`;
  return new Neuron(type, brewery, protobufCodec(messageSchema(text)), options);
}

export function heat(fields: Record<string, number>) {
  return { $typeName: "p.Heat", tank: "A", ...fields };
}

export function degreesIn(unit: string, options = {}, type = "Degrees") {
  const schema = z.object({ tank: z.string(), degrees: z.number().meta({ unit }) });
  return new Neuron(type, brewery, jsonCodec(schema), options);
}
