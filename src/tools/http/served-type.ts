/** What the gateway knows of one topic. It remembers that while the topic's programs restart. */
import { Question } from "../../core/question.ts";
import type { KeptDescription, SchemaText } from "../../plexus/network/description.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { rawNeuron } from "../monitor/raw-neuron.ts";
import type { NetworkType, TypeListener } from "../network/network.ts";
import type { Posted } from "./body.ts";
import { type Format, type Leaf, leavesOf, loadFormat } from "./format.ts";
import { Problem } from "./problem.ts";

/** A received value. */
export interface Decoded {
  readonly json: string;
  readonly leaves: readonly Leaf[];
}

export interface Encoded {
  readonly payload: Uint8Array;
  readonly schema: SchemaText | undefined;
  readonly warnings: string[];
}

const formatsMax = 16;
const sendersMax = 100_000;
const errorsMax = 20;

export class ServedType {
  readonly topic: string;
  kept: KeptDescription | undefined;
  hasSubscriber = false;
  /** The responders, or the last ones if none is left. */
  responders: readonly TypeListener[] = [];
  question: Question<Uint8Array, Uint8Array> | undefined;
  /** The schemas of the subscribers; without any, those of the senders. */
  #readerSchemas: readonly SchemaText[] = [];
  #readers: Promise<readonly Format[]> | undefined;
  readonly #formats = new Map<string, Promise<Format>>();
  /** The schema of each sender that has described itself. Its values outlive it. */
  readonly #senderSchemas = new Map<string, SchemaText | undefined>();

  constructor(topic: string) {
    this.topic = topic;
  }

  /** @param type Without the gateway's own uses; undefined if no program is left. */
  update(type: NetworkType | undefined): void {
    const { listeners = [], senders = [], kept } = type ?? {};
    this.hasSubscriber = listeners.length > 0;
    const known = [...listeners, ...senders].flatMap((each) => each.kept || []);
    const keyField = known.find((each) => each.keyField)?.keyField ?? this.kept?.keyField;
    const described = kept ?? known[0];
    if (described !== undefined) this.kept = { ...described, keyField };
    const schemas = [listeners, senders]
      .map((uses) => [
        ...new Map(uses.flatMap(({ schema }) => (schema ? [[idOf(schema), schema]] : []))).values(),
      ])
      .find(({ length }) => length > 0);
    if (schemas !== undefined) [this.#readerSchemas, this.#readers] = [schemas, undefined];
    const answerTopic = listeners.find((each) => each.answerTopic)?.answerTopic;
    if (answerTopic === undefined) return;
    this.responders = listeners.filter((each) => each.answerTopic === answerTopic);
    if (this.question?.answered.name !== answerTopic)
      this.question = new Question(rawNeuron(this.topic, {}), rawNeuron(answerTopic, {}));
  }

  senderDescribed(sender: string, schema: SchemaText | undefined): void {
    evictOldest(this.#senderSchemas.set(sender, schema), sendersMax);
  }

  hasSchemaOf(sender: string): boolean {
    return this.#senderSchemas.get(sender) !== undefined;
  }

  /** @throws {Problem} (rejects) */
  readers(): Promise<readonly Format[]> {
    const schemas = this.#readerSchemas.length > 0 ? this.#readerSchemas : [undefined];
    this.#readers ??= Promise.all(schemas.map((schema) => this.formatOf(schema)));
    return this.#readers;
  }

  formatOf(schema: SchemaText | undefined, topic: string = this.topic): Promise<Format> {
    const id = `${topic} ${schema && idOf(schema)}`;
    const format = this.#formats.get(id) ?? loadFormat(topic, schema);
    evictOldest(this.#formats.set(id, format), formatsMax);
    return format;
  }

  /** Encodes by the first schema that accepts the value. @throws {Problem} if none does. */
  encode(posted: Posted, readers: readonly Format[]): Encoded {
    const results = readers.map((format) => format.misfitsOf(posted).slice(0, errorsMax));
    const format = readers[results.findIndex(({ length }) => length === 0)];
    const texts = results
      .flatMap(([first]) => first ?? [])
      .map(({ pointer, reason }) => `${pointer || "the value"} ${reason}`.slice(0, 300));
    if (format === undefined) {
      const errors = results[0]?.map(({ pointer, reason }) => ({ pointer, detail: reason }));
      throw new Problem(422, "invalid", `${this.topic} does not accept this: ${texts[0]}`, {
        errors,
      });
    }
    const warnings = texts.map((text) => `one version of the type refuses this: ${text}`);
    return { payload: format.encode(posted.json), schema: format.schema, warnings };
  }

  /**
   * Decodes by the sender's schema. The value of a sender without one must fit that of a subscriber.
   * @returns Undefined if the payload is unreadable.
   */
  async decode(payload: Uint8Array, sender: string | undefined): Promise<Decoded | undefined> {
    const schema = this.#senderSchemas.get(sender ?? "");
    const formats = schema ? this.formatOf(schema).then((one) => [one]) : this.readers();
    // A sender whose description is still on its way may use another unit.
    const knowsUnits = sender === undefined || this.#senderSchemas.has(sender);
    for (const format of await formats.catch(() => [])) {
      try {
        const json = format.toJson(payload);
        const value: unknown = JSON.parse(json);
        const isChecked = schema === undefined && this.topic.endsWith(".json");
        if (isChecked && format.misfitsOf({ json, value }).length > 0) continue;
        return { json, leaves: leavesOf(value, knowsUnits ? format.fields : undefined) };
      } catch {
        // The next version may read it.
      }
    }
    return undefined;
  }
}

function idOf({ text, typeName = "", descriptorSet = "" }: SchemaText): string {
  return `${typeName} ${text} ${descriptorSet}`;
}

/** The members `value` and `units` of a JSON object, followed by `others`. */
export function valueJsonOf({ json, leaves }: Decoded, others: object): string {
  const units = Object.fromEntries(leaves.map(({ name, unit }) => [name, unit]));
  return `{"value":${json},${JSON.stringify({ ...others, units }).slice(1)}`;
}
