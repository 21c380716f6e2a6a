/** Reads a JSON file of shared types, and gives what a module of these types would export. */
import { readFile } from "node:fs/promises";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { bytesCodec, type Codec, Namespace, Neuron, Question, stringCodec } from "plexo";
import { jsonCodec } from "plexo/json";
import { type SharedType, sharedTypesMember } from "../../codec/json-schema/shared-types.ts";
import { memberOf } from "../../codec/json-schema/subschema.ts";
import { JsonCheck, matchNow } from "../../inspect/json-check.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { decodeFileText } from "../../util/text/file-text.ts";

/** @returns The neurons by their topics, and `questions`. @throws {Error} (rejects) */
export async function readTypes(path: string): Promise<object> {
  const file: unknown = JSON.parse(decodeFileText(await readFile(path)));
  const types = memberOf(file, sharedTypesMember);
  if (!Array.isArray(types) || !types.every(isSharedType)) {
    throw new Error(
      `it needs a list ${sharedTypesMember} with a topic for each type, and a schema for JSON, ` +
        "as write_types of plexo_connect writes it",
    );
  }
  const pairs = await Promise.all(
    types.map(async (type) => ({ type, neuron: await neuronOf(type) })),
  );
  const neurons = new Map(pairs.map(({ neuron }) => [neuron.name, neuron]));
  const questions = pairs.flatMap(({ type: { replyTopic, key }, neuron }) => {
    if (replyTopic === undefined) return [];
    const reply = neurons.get(replyTopic);
    if (reply === undefined) throw new Error(`it lacks ${replyTopic}, the reply of ${neuron.name}`);
    return new Question(neuron, reply, { key });
  });
  // With `all`, callers notice a topic that has two definitions.
  return { ...Object.fromEntries(neurons), questions, all: pairs.map(({ neuron }) => neuron) };
}

/** `Neuron` and `Question` check the options. */
function isSharedType(entry: unknown): entry is SharedType {
  const { topic, schema } = isObject(entry) ? entry : {};
  if (typeof topic !== "string" || !/.\..+\../.test(topic)) return false;
  return schema === undefined ? !topic.endsWith(".json") : isObject(schema);
}

async function neuronOf(type: SharedType): Promise<Neuron> {
  const { topic, keep, staleAfterMs, isDurable, mismatch } = type;
  if (keep === "*") throw new Error(`a function computes the keys of ${topic}; give its module`);
  const parts = topic.split(".");
  const namespace = new Namespace(parts.slice(0, -2).join("."));
  const options = { keep, staleAfterMs, durable: isDurable, mismatch };
  return new Neuron(
    parts.at(-2) ?? "",
    namespace,
    await codecOf(parts.at(-1) ?? "", type),
    options,
  );
}

/** @throws {UsageError} (rejects) if the format's library is missing, or the descriptors are malformed. */
async function codecOf(name: string, type: SharedType): Promise<Codec<unknown>> {
  const { schema, typeName, descriptorSet } = type;
  if (typeName !== undefined && descriptorSet !== undefined) {
    const { messageSchema, protobufCodec } = await import("plexo/protobuf");
    return protobufCodec(messageSchema({ typeName, descriptorSet }));
  }
  const validator = validatorOf(schema ?? {});
  if (name === "json") return jsonCodec(validator);
  if (name === "msgpack") return (await import("plexo/msgpack")).msgpackCodec(validator);
  if (name === "cbor") return (await import("plexo/cbor")).cborCodec(validator);
  return name === stringCodec.name ? stringCodec : { ...bytesCodec, name };
}

/** Unlike `jsonSchemaCodec`, it needs no optional package. */
function validatorOf(schema: object): StandardSchemaV1 {
  const check = new JsonCheck(JSON.stringify(schema));
  const validate = (value: unknown): StandardSchemaV1.Result<unknown> => {
    const misfit = check.verdictOf(value, matchNow).misfits.find(({ isDoubt }) => !isDoubt);
    if (misfit === undefined) return { value };
    return { issues: [{ message: misfit.reason, path: misfit.pointer.split("/").slice(1) }] };
  };
  const jsonSchema = { input: (): object => schema };
  const standard = { version: 1, vendor: "plexo", validate, jsonSchema } as const;
  return { "~standard": standard };
}
