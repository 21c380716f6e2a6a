/** What the gateway knows of one topic. It remembers that while the topic's programs restart. */
import { bytesCodec } from "../../codec/bytes.ts";
import { isSameData } from "../../codec/json-schema/deep-equal.ts";
import { Question } from "../../core/question.ts";
import type { StateEntry } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import type { KeptDescription, SchemaText } from "../../plexus/network/description.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { rawNeuron } from "../monitor/raw-neuron.ts";
import type { NetworkType, TypeListener, TypeSender } from "../network/network.ts";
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
  readonly warnings: string[];
}

type Readers = Promise<readonly Format[]>;

const formatsMax = 16;
const sendersMax = 10_000;
const errorsMax = 20;
/** A schema may follow the rest of its description by this much. */
const schemaDelayMs = 3_000;

export class ServedType {
  readonly topic: string;
  /** A type that was kept stays so, because its programs may only be restarting. */
  kept: Pick<KeptDescription, "hasKeys" | "keyField" | "staleAfterMs"> | undefined;
  /** The strictest limit of the subscribers, or of the last ones if none is left. */
  staleAfterMs: number | undefined;
  hasSubscriber = false;
  /** The responders, or the last ones if none is left. */
  responders: readonly TypeListener[] = [];
  question: Question<Uint8Array, Uint8Array, Uint8Array> | undefined;
  /** The schemas of the subscribers; without any, those of the senders. */
  #readerSchemas: readonly SchemaText[] = [];
  #readers: Readers | undefined;
  readonly #pinned = new WeakMap<Uint8Array, Promise<Decoded | undefined>>();
  readonly #formats = new Map<string, Promise<Format>>();
  /** The schema of each sender that has described itself. Its values outlive it. */
  readonly #senderSchemas = new Map<string, SchemaText | undefined>();
  /** When each of them first did so. */
  readonly #describedMs = new Map<string, number>();
  /** The senders that have had a binary schema, and lack it now. They may be using several. */
  readonly #undecodable = new Map<string, true>();
  readonly #gatewayId: string;

  constructor(topic: string, gatewayId: string) {
    this.#gatewayId = gatewayId;
    this.topic = topic;
  }

  /** @param type Without the gateway's own uses; undefined if no program is left. */
  update(type: NetworkType | undefined): void {
    const { listeners = [], senders = [], kept } = type ?? {};
    this.hasSubscriber = listeners.length > 0;
    // Tools such as another gateway have no schema, and only repeat what they have learned.
    const hasSchemas = this.#readerSchemas.length > 0 || type?.schema !== undefined;
    const keptOf = (uses: readonly (TypeListener | TypeSender)[]): KeptDescription[] =>
      uses.flatMap((use) => (use.kept && (use.schema || !hasSchemas) ? use.kept : []));
    const [ofSenders, ofListeners] = [keptOf(senders), keptOf(listeners)];
    const known = [...ofSenders, ...ofListeners];
    if (known.length > 0) {
      const hasKeys = known.some((each) => each.hasKeys);
      const keyField = known.find((each) => each.keyField)?.keyField;
      this.kept = { hasKeys, keyField, staleAfterMs: strictestOf(known) };
    } else this.kept ??= kept;
    if (ofListeners.length > 0) this.staleAfterMs = strictestOf(ofListeners);
    const schemas = [listeners, senders]
      .map((uses) => [
        ...new Map(uses.flatMap(({ schema }) => (schema ? [[idOf(schema), schema]] : []))).values(),
      ])
      .find(({ length }) => length > 0);
    if (schemas && schemas.map(idOf).join() !== this.#readerSchemas.map(idOf).join())
      [this.#readerSchemas, this.#readers] = [schemas, undefined];
    const answerTopic = listeners.find((each) => each.answerTopic)?.answerTopic;
    if (answerTopic === undefined) return;
    this.responders = listeners.filter((each) => each.answerTopic === answerTopic);
    if (this.question?.answered.name !== answerTopic)
      this.question = new Question(rawNeuron(this.topic, {}), rawNeuron(answerTopic, {}), {
        failure: bytesCodec,
      });
  }

  /**
   * A description may lack a schema that is still on its way, so the known one stays.
   * @returns True if values that were read by the sender's earlier schema must be read again.
   */
  senderDescribed(sender: string, schema: SchemaText | undefined): boolean {
    if (!this.#describedMs.has(sender) && sender !== this.#gatewayId)
      evictOldest(this.#describedMs.set(sender, systemClock.nowMs()), sendersMax);
    const before = this.#senderSchemas.get(sender);
    const known = schema ?? before;
    evictOldest(this.#senderSchemas.set(sender, known), sendersMax);
    if (known === schema || known?.notation === "json-schema") this.#undecodable.delete(sender);
    else evictOldest(this.#undecodable.set(sender, true), sendersMax);
    if (before === undefined) return false;
    return schema === undefined ? this.#undecodable.has(sender) : idOf(schema) !== idOf(before);
  }

  /** True while a sender's values lack their units, or are unreadable, because its schema may still arrive. */
  awaitsSchema(sender: string | undefined): boolean {
    const id = sender ?? "";
    if (this.#senderSchemas.get(id) !== undefined) return this.#undecodable.has(id);
    const describedMs = this.#describedMs.get(id) ?? -Infinity;
    return !this.#knows(sender) || systemClock.nowMs() < describedMs + schemaDelayMs;
  }

  /**
   * Reads a value without a schema of its own by the earlier subscribers' from now on.
   * @returns True if a present subscriber takes it for another value, as with a changed unit.
   */
  async pin({ value, sender }: StateEntry<Uint8Array>, earlier: Readers): Promise<boolean> {
    if (this.#senderSchemas.get(sender ?? "") !== undefined || !this.#knows(sender)) return false;
    const pinned = this.#pinned.get(value) ?? this.#decode(value, earlier);
    this.#pinned.set(value, pinned);
    const meant = new Map((await pinned)?.leaves.map((leaf) => [leaf.name, leaf]));
    const differs = ({ name, value: read, unit }: Leaf): boolean => {
      const leaf = meant.get(name);
      return (
        leaf !== undefined &&
        (!isSameData(leaf.value, read) || (leaf.unit ?? unit) !== (unit ?? leaf.unit))
      );
    };
    const readers = await this.readers().catch(() => []);
    return readers.some((format) => this.#read(value, format, true)?.leaves.some(differs));
  }

  /** @throws {Problem} (rejects) */
  readers(): Readers {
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
    if (readers.length > 1) {
      const accepting = readers.filter((_, index) => results[index]?.length === 0);
      const [name] = disputedIn(accepting.map((each) => each.leavesOf(posted.value)));
      if (name !== undefined) {
        const text = `the subscribers of ${this.topic} expect ${name || "the value"} in different units`;
        throw new Problem(409, "conflict", `${text}; give them the same version of the type`);
      }
    }
    return { payload: format.encode(posted.json), warnings };
  }

  /**
   * Decodes by the sender's schema. The value of a sender without one must fit that of a subscriber.
   * @returns Undefined if the payload is unreadable.
   */
  async decode(payload: Uint8Array, sender: string | undefined): Promise<Decoded | undefined> {
    const schema = this.#senderSchemas.get(sender ?? "");
    const isWaiting = this.awaitsSchema(sender);
    if (schema !== undefined) {
      if (isWaiting) return undefined;
      const format = await this.formatOf(schema).catch(() => undefined);
      return format && this.#read(payload, format, false);
    }
    const decoded = await (this.#pinned.get(payload) ?? this.#decode(payload, this.readers()));
    if (decoded === undefined || !isWaiting) return decoded;
    return { json: decoded.json, leaves: leavesOf(JSON.parse(decoded.json)) };
  }

  /** A sender whose description is still on its way may use another unit. */
  #knows(sender: string | undefined): boolean {
    return sender === undefined || sender === this.#gatewayId || this.#senderSchemas.has(sender);
  }

  async #decode(payload: Uint8Array, readers: Readers): Promise<Decoded | undefined> {
    const all = (await readers.catch(() => [])).flatMap(
      (format) => this.#read(payload, format, true) ?? [],
    );
    if (all[0] === undefined) return undefined;
    const { json, leaves } = all[0];
    const disputed = disputedIn(all.map((each) => each.leaves));
    return {
      json,
      leaves: leaves.map((leaf) => (disputed.has(leaf.name) ? { ...leaf, unit: undefined } : leaf)),
    };
  }

  #read(payload: Uint8Array, format: Format, mustFit: boolean): Decoded | undefined {
    try {
      const json = format.toJson(payload);
      const value: unknown = JSON.parse(json);
      const isChecked = mustFit && this.topic.endsWith(".json");
      if (isChecked && format.misfitsOf({ json, value }).length > 0) return undefined;
      return { json, leaves: format.leavesOf(value) };
    } catch {
      return undefined;
    }
  }
}

/** The fields to which the readings of one value give different units. */
function disputedIn(readings: readonly (readonly Leaf[])[]): Set<string> {
  const leaves = readings.flat().filter(({ unit }) => unit !== undefined);
  const units = new Map(leaves.map(({ name, unit }) => [name, unit]));
  return new Set(leaves.flatMap(({ name, unit }) => (units.get(name) === unit ? [] : name)));
}

function strictestOf(all: readonly KeptDescription[]): number | undefined {
  const limitMs = Math.min(...all.map(({ staleAfterMs = Infinity }) => staleAfterMs));
  return limitMs < Infinity ? limitMs : undefined;
}

function idOf({ text, typeName = "", descriptorSet = "" }: SchemaText): string {
  return `${typeName} ${text} ${descriptorSet}`;
}

/** The members `value` and `units` of a JSON object, followed by `others`. */
export function valueJsonOf({ json, leaves }: Decoded, others: object): string {
  const units = Object.fromEntries(leaves.map(({ name, unit }) => [name, unit]));
  return `{"value":${json},${JSON.stringify({ ...others, units }).slice(1)}`;
}
