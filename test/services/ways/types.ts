/** The types of the scenes. program.py declares the same ones. */
import process from "node:process";
import { bytesCodec, type Codec, Neuron, type NeuronOptions, Question, stringCodec } from "plexo";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import * as z from "zod";
import { namespace } from "../../support/neurons.ts";

export interface Reading {
  tank: string;
  value: number;
}

export type Type = Neuron<Reading>;

/** python-formats.test.ts selects the others. */
export const format: string = process.env["WAYS_FORMAT"] ?? "json";

const proto =
  '// p.Item\n\nsyntax = "proto3";\n\npackage p;\n\nmessage Item {\n  string tank = 1;\n  double value = 2;\n}\n';

/** The scenes compare plain objects in every format. Kept types need keys, which bytes and text lack. */
function codecOf(schema: z.ZodType<Reading>, isKept: boolean): Codec<Reading> {
  if (format === "msgpack") return msgpackCodec(schema);
  if (format === "json" || (isKept && format !== "protobuf")) return jsonCodec(schema);
  if (format !== "protobuf")
    return { ...jsonCodec<Reading>(), name: (format === "text" ? stringCodec : bytesCodec).name };
  const codec = protobufCodec(messageSchema<Reading & { $typeName: string }>(proto));
  return {
    name: codec.name,
    schema: codec.schema,
    encode: (reading) => codec.encode({ ...reading, $typeName: "p.Item" }),
    decode(bytes) {
      const { tank, value } = codec.decode(bytes);
      return { tank, value };
    },
  };
}

function typeOf(
  name: string,
  options: NeuronOptions<Reading> = {},
  value = z.number().max(1_000).meta({ unit: "°C" }),
): Type {
  const codec = codecOf(z.object({ tank: z.string(), value }), options.keep !== undefined);
  return new Neuron(name, namespace, codec, options);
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
