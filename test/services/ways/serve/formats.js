/** The same types in each format. `plexo serve` loads this module too, so it is JavaScript. */
import { Namespace, Neuron, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import * as z from "zod";

/** The fields of a record, in their order. No two layouts can read each other's binary payloads. */
const layouts = {
  reading: { tank: "string", value: "double" },
  reply: { value: "double", tank: "string" },
  failure: { left: "double" },
  outdated: { tank: "string", value: "string" },
};

/** @typedef {keyof typeof layouts} Layout */

const degrees = z.number().meta({ unit: "°C" });
const schemas = {
  reading: z.object({
    // An announced schema lacks the flag of the last pattern, and the refinement.
    tank: z
      .string()
      .regex(/^\w+$/)
      .regex(/\d$/)
      .regex(/^[a-z]/i),
    value: degrees
      .max(30)
      .refine((value) => value !== 13)
      .meta({ unit: "°C" }),
  }),
  reply: z.object({ value: degrees, tank: z.string() }),
  failure: z.object({ left: z.number() }),
  outdated: z.object({ tank: z.string(), value: z.unknown().meta({ unit: "°C" }) }),
};

/** @param {Layout} layout */
const fieldsOf = (layout) => Object.entries(layouts[layout]);

/** @param {Layout} layout */
function avro(layout) {
  const fields = fieldsOf(layout).map(([name, type]) => ({ name, type }));
  return avroCodec({ type: "record", name: "Item", fields });
}

/** @param {Layout} layout */
function protobuf(layout) {
  const fields = fieldsOf(layout).map(([name, type], at) => `  ${type} ${name} = ${at + 1};\n`);
  const head = '// p.Item\n\nsyntax = "proto3";\n\npackage p;\n\n';
  return protobufCodec(messageSchema(`${head}message Item {\n${fields.join("")}}\n`));
}

/** @param {Layout} layout */
function capnp(layout) {
  const fields = fieldsOf(layout).map(([name, type], at) =>
    type === "string"
      ? `  ${name} :Text;  # pointer ${at}\n`
      : `  ${name} :Float64;  # from bit ${at * 64}\n`,
  );
  return capnpCodec(`struct Item {  # 2 words, 2 pointers\n${fields.join("")}}`);
}

/** @param {Layout} layout */
function gzip(layout) {
  return compressedCodec(jsonCodec(schemas[layout]), "gzip");
}

/** @type {{ codecOf: (layout: Layout) => import("plexo").Codec<unknown>, hasRules?: boolean, marks?: object }[]} */
const formats = [
  { codecOf: (layout) => jsonCodec(schemas[layout]), hasRules: true },
  { codecOf: (layout) => msgpackCodec(schemas[layout]), hasRules: true },
  { codecOf: (layout) => cborCodec(schemas[layout]), hasRules: true },
  { codecOf: gzip, hasRules: true },
  { codecOf: avro },
  { codecOf: protobuf, marks: { $typeName: "p.Item" } },
  { codecOf: capnp },
];

/** @param {"declared" | "announced"} source How the server learns the types. */
export function familiesOf(source) {
  const namespace = new Namespace("dev", source);
  const durable = { keep: "tank", durable: true };
  return formats.map(({ codecOf, hasRules = false, marks = {} }) => {
    /** @type {(name: string, layout: Layout, options?: object) => Neuron} */
    const typeOf = (name, layout, options) => new Neuron(name, namespace, codecOf(layout), options);
    const Sample = typeOf("Sample", "reading");
    return {
      source,
      format: Sample.codec.name,
      hasRules,
      marks,
      Sample,
      Setting: typeOf("Setting", "reading", durable),
      OutdatedSetting: typeOf("Setting", "outdated", durable),
      Cool: new Question(typeOf("Cool", "reading"), typeOf("Cooled", "reply"), {
        failure: codecOf("failure"),
      }),
    };
  });
}

/** For `--types`. */
export default familiesOf("declared").map(({ Sample, Setting, Cool }) => [Sample, Setting, Cool]);
