/** A question whose requests are payloads of a known schema. */
import { Buffer } from "node:buffer";
import { bytesCodec } from "../../codec/bytes.ts";
import type { Schema, SchemaText } from "../../codec/schema.ts";
import { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { rawNeuron } from "../../inspect/monitor/raw-neuron.ts";

export type RawQuestion = Question<Uint8Array, Uint8Array, Uint8Array>;

/**
 * @param schema That of the requests, which get its id.
 * @param key The key field, and a function that reads it, or throws.
 * @param replySchema For a responder.
 */
export function rawQuestion(
  topic: string,
  schema: SchemaText | undefined,
  replyTopic: string,
  key?: { readonly field: string; of(payload: Uint8Array): string },
  replySchema?: SchemaText,
): RawQuestion {
  const asked = withSchema(rawNeuron(topic, {}), schema);
  // The reply is read after a wait for its schema, when its buffer may have been reused.
  const answered = withSchema(copyingNeuron(replyTopic), replySchema);
  // "as": the field is one of the decoded value, not of the bytes.
  const question = new Question(asked, answered, { failure: bytesCodec, key: key?.field as never });
  if (key !== undefined) question.keyOf = (payload) => key.of(payload);
  return question;
}

/** A raw neuron whose received payloads may be kept. @throws {UsageError} if the topic is malformed. */
export function copyingNeuron(topic: string): Neuron<Uint8Array> {
  return rawNeuron(topic, {}, (bytes) => new Uint8Array(bytes));
}

function withSchema(raw: Neuron<Uint8Array>, schema: SchemaText | undefined): Neuron<Uint8Array> {
  const { typeName, namespace, codec } = raw;
  return new Neuron(typeName, namespace, { ...codec, schema: schema && schemaOf(schema) });
}

function schemaOf({ descriptorSet, ...members }: SchemaText): Schema {
  const bytes = descriptorSet === undefined ? undefined : Buffer.from(descriptorSet, "base64");
  return { ...members, descriptorSet: bytes, obstaclesFrom: () => [] };
}
