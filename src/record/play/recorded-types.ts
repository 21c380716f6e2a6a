/** What a replay knows about the types of its recording. */

import type { Schema } from "../../codec/schema.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { Question } from "../../core/question.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import { isTopic } from "../../core/topic.ts";
import type { MessageEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

const schemasMax = 1_000;

export class RecordedType {
  readonly topic: string;
  /** Undefined while nothing shows that the type is kept. */
  hasKeys: boolean | undefined;
  /** True if a responder would act on its messages. */
  isRequest = false;
  #answerTopic: string | undefined;
  #answered: Neuron<Uint8Array> | undefined;
  #neuron: Neuron<Uint8Array> | undefined;
  /** By the schema id of the request, and the id of the schema that describes it. */
  readonly #questions = new Map<string, Question<Uint8Array, Uint8Array> | undefined>();

  constructor(topic: string) {
    this.topic = topic;
  }

  classify({ kept, answerTopic }: Pick<TypeEvent, "kept" | "answerTopic">): void {
    this.#answerTopic ??= answerTopic;
    if (answerTopic !== undefined) this.isRequest = true;
    if (kept !== undefined) this.#keptWith(kept.hasKeys);
  }

  /** Hidden senders do not describe their types, but their messages show what kind they are. */
  sent({ key, role }: MessageEvent): void {
    if (role === "request") this.isRequest = true;
    if (key !== undefined || role === "snapshot") this.#keptWith(key !== undefined);
  }

  /** A neuron of payloads. It only describes how the type is kept, and gives no keys. */
  get neuron(): Neuron<Uint8Array> | undefined {
    return (this.#neuron ??= payloadNeuron(this.topic, undefined, this.hasKeys));
  }

  /**
   * The question that sends a request with its recorded id, and announces its schema. Undefined if the
   * recording does not name the reply type.
   */
  questionOf({ schemaId, schema }: MessageEvent): Question<Uint8Array, Uint8Array> | undefined {
    if (this.#answerTopic === undefined) return undefined;
    const key = `${schemaId} ${schema && idOfSchema(schema)}`;
    if (!this.#questions.has(key)) {
      const answered = (this.#answered ??= payloadNeuron(this.#answerTopic));
      const asked = payloadNeuron(this.topic, schema, this.hasKeys);
      if (asked !== undefined) asked.identity = { id: schemaId, schema };
      this.#questions.set(key, asked && answered && new Question(asked, answered));
      evictOldest(this.#questions, schemasMax);
    }
    return this.#questions.get(key);
  }

  #keptWith(hasKeys: boolean): void {
    if (this.hasKeys === true || this.hasKeys === hasKeys) return;
    this.hasKeys = hasKeys;
    this.#neuron = undefined;
    this.#questions.clear();
  }
}

const asIs = (bytes: Uint8Array): Uint8Array => bytes;

/** Undefined for a topic with fewer than three parts, which only a non-plexo client can have. */
function payloadNeuron(
  topic: string,
  schemaText?: SchemaText,
  hasKeys?: boolean,
): Neuron<Uint8Array> | undefined {
  const parts = topic.split(".");
  if (parts.length < 3 || !isTopic(topic)) return undefined;
  const [type = "", name = ""] = parts.slice(-2);
  const codec = {
    name,
    encode: asIs,
    decode: asIs,
    // Lazy, because announcing tolerates a schema that throws, as one with damaged base64 does.
    get schema(): Schema | undefined {
      return schemaText && schemaOf(schemaText);
    },
  };
  const keep = hasKeys === true ? (): string => "" : hasKeys === false;
  return new Neuron(type, new Namespace(parts.slice(0, -2).join(".")), codec, { keep });
}

function schemaOf({ notation, text, typeName, descriptorSet }: SchemaText): Schema {
  return {
    notation,
    text,
    typeName,
    descriptorSet:
      descriptorSet === undefined
        ? undefined
        : Uint8Array.from(atob(descriptorSet), (character) => character.charCodeAt(0)),
    obstaclesFrom: () => [{ path: "", reason: "a recorded schema is only text", isDoubt: true }],
  };
}
