/** A question whose requests are payloads of a known schema. */
import { Buffer } from "node:buffer";
import { bytesCodec } from "../../codec/bytes.ts";
import type { Schema, SchemaText } from "../../codec/schema.ts";
import { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { rawNeuron } from "../monitor/raw-neuron.ts";

export type RawQuestion = Question<Uint8Array, Uint8Array, Uint8Array>;

/** @param schema That of the requests, which get its id. */
export function rawQuestion(
  topic: string,
  schema: SchemaText | undefined,
  replyTopic: string,
): RawQuestion {
  const { typeName, namespace, codec } = rawNeuron(topic, {});
  const asked = new Neuron(typeName, namespace, { ...codec, schema: schema && schemaOf(schema) });
  // The reply is read after a wait for its schema, when its buffer may have been reused.
  const answered = rawNeuron(replyTopic, {}, (bytes) => new Uint8Array(bytes));
  return new Question(asked, answered, { failure: bytesCodec });
}

function schemaOf({ descriptorSet, ...members }: SchemaText): Schema {
  const bytes = descriptorSet === undefined ? undefined : Buffer.from(descriptorSet, "base64");
  return { ...members, descriptorSet: bytes, obstaclesFrom: () => [] };
}
