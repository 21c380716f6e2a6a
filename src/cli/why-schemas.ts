/** Schemas: compares those that programs provide for one type. */
import type { Schema } from "plexo";
import { jsonCodec } from "plexo/json";
import type { ExplainOptions, Network, SchemaText } from "plexo/network";
import { definitionIn, keyOfSchema } from "./announced.ts";

/** By notation. Each needs the library of its codec, except that of JSON. */
const readers: Readonly<Record<string, (schema: SchemaText) => Promise<Schema | undefined>>> = {
  "json-schema": async ({ text }) => {
    const document = JSON.parse(text) as Record<string, unknown>;
    const validate = (value: unknown): { value: unknown } => ({ value });
    const jsonSchema = { input: () => document, output: () => document };
    const standard = { version: 1, vendor: "plexo", validate, jsonSchema } as const;
    return jsonCodec({ "~standard": standard }, { toWire: (value: unknown) => value }).schema;
  },
  avro: async ({ text }) => {
    const { avroCodec } = await import("plexo/avro");
    return avroCodec(JSON.parse(text) as object).schema;
  },
  capnp: async ({ text }) => {
    const { capnpCodec } = await import("plexo/capnp");
    return capnpCodec(text).schema;
  },
  protobuf: async (schema) => {
    const { messageSchema, protobufCodec } = await import("plexo/protobuf");
    return protobufCodec(messageSchema(definitionIn(schema))).schema;
  },
};

/** Loads what it takes to compare the schemas of a type's senders and listeners. */
export async function obstaclesAmong(
  network: Network,
  topic: string,
): Promise<ExplainOptions["obstacles"]> {
  const { senders = [], listeners = [] } = network.type(topic) ?? {};
  const schemas = new Map<string, Schema>();
  for (const { schema: told } of [...senders, ...listeners]) {
    if (told === undefined || schemas.has(keyOfSchema(told))) continue;
    const schema = await readSchema(told);
    if (schema !== undefined) schemas.set(keyOfSchema(told), schema);
  }
  return (reader, writer) => {
    const [one, other] = [schemas.get(keyOfSchema(reader)), schemas.get(keyOfSchema(writer))];
    return one === undefined || other === undefined ? [] : one.obstaclesFrom(other);
  };
}

/**
 * Undefined for what cannot be read here: the library may be missing, and others can send any text.
 */
async function readSchema(schema: SchemaText): Promise<Schema | undefined> {
  const { notation } = schema;
  if (!Object.hasOwn(readers, notation)) return undefined;
  try {
    return await readers[notation]?.(schema);
  } catch {
    return undefined;
  }
}
