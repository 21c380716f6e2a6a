/** What a replay knows about the types of its recording. */

import type { Schema } from "../../../codec/schema.ts";
import { Namespace } from "../../../core/namespace.ts";
import { Neuron } from "../../../core/neuron.ts";
import { Question } from "../../../core/question.ts";
import { isTopic } from "../../../core/topic.ts";
import type { SchemaText } from "../../../plexus/network/description.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import type { MessageEvent, TypeEvent } from "../../monitor/events.ts";

const sendersMax = 10_000;

export class RecordedType {
  readonly topic: string;
  /** Undefined while nothing shows that the type is kept. */
  hasKeys: boolean | undefined;
  /** True if a responder would act on its messages. */
  isRequest = false;
  #answerTopic: string | undefined;
  #answered: Neuron<Uint8Array> | undefined;
  readonly #schemas = new Map<string | undefined, SchemaText>();
  readonly #neurons = new Map<SchemaText | undefined, Neuron<Uint8Array> | undefined>();

  constructor(topic: string) {
    this.topic = topic;
  }

  classify({ kept, answerTopic }: Pick<TypeEvent, "kept" | "answerTopic">): void {
    this.#answerTopic ??= answerTopic;
    if (answerTopic !== undefined) this.isRequest = true;
    if (kept !== undefined) this.#keptWith(kept.hasKeys);
  }

  described(event: TypeEvent): void {
    const { sender, schema } = event;
    this.classify(event);
    if (schema === undefined) return;
    // Most senders of a type have the same schema, and each round of a loop repeats it.
    const known = [...this.#neurons.keys()].find((each) => each && isSameSchema(each, schema));
    evictOldest(this.#schemas.set(sender, known ?? schema), sendersMax);
    evictOldest(this.#neurons, sendersMax);
  }

  /** Hidden senders do not describe their types, but their messages show what kind they are. */
  sent({ key, role }: MessageEvent): void {
    if (role === "request") this.isRequest = true;
    if (key !== undefined || role === "snapshot") this.#keptWith(key !== undefined);
  }

  /** A neuron of payloads with the sender's schema. It only describes the type, and gives no keys. */
  neuronOf(sender: string | undefined): Neuron<Uint8Array> | undefined {
    const schema = this.#schemas.get(sender);
    if (!this.#neurons.has(schema)) {
      this.#neurons.set(schema, payloadNeuron(this.topic, schema, this.hasKeys));
    }
    return this.#neurons.get(schema);
  }

  /** Undefined if the recording does not name the reply type. */
  questionOf(sender: string | undefined): Question<Uint8Array, Uint8Array> | undefined {
    if (this.#answerTopic === undefined) return undefined;
    this.#answered ??= payloadNeuron(this.#answerTopic);
    const asked = this.neuronOf(sender);
    return asked && this.#answered && new Question(asked, this.#answered);
  }

  #keptWith(hasKeys: boolean): void {
    if (this.hasKeys === true || this.hasKeys === hasKeys) return;
    this.hasKeys = hasKeys;
    this.#neurons.clear();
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

function isSameSchema(one: SchemaText, other: SchemaText): boolean {
  const members = ["notation", "text", "typeName", "descriptorSet"] as const;
  return members.every((member) => one[member] === other[member]);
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
