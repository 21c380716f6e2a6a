/** Neuron: a typed topic, made of a namespace, a type name and a codec. */

import type { Codec } from "../codec/codec.ts";
import { checkNotFromOtherCopy, hasFunctions, wrongArgument } from "../util/checks/arguments.ts";
import { checkChoice } from "../util/checks/choice.ts";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { checkRange } from "../util/checks/ranges.ts";
import { UsageError } from "../util/errors.ts";
import { shareClass, shareState } from "../util/package-copies.ts";
import { ClassValues } from "./class-values.ts";
import { reportUnhandled } from "./incident.ts";
import { Namespace } from "./namespace.ts";
import type { SchemaIdentity } from "./schema-identity.ts";
import type { Synapse, SynapseOwner } from "./synapse.ts";
import { checkTopic, checkTopicPart } from "./topic.ts";

/** A class whose instances are the values of a neuron. */
export interface ValueClass<T> {
  readonly name: string;
  /** The type's name in the topic. Define it if a minifier shortens your class names. */
  readonly typeName?: string;
  readonly prototype: T;
}

/** A codec that encodes instances, but may decode only their fields. */
interface FieldCodec<T> extends Omit<Codec<T>, "decode"> {
  decode(bytes: Uint8Array): FieldsOf<T>;
}

/** The data of an instance. Read-only members are optional, because a getter looks like one. */
type FieldsOf<T> = object & Partial<T> & { [Name in keyof T as IfField<T, Name>]: T[Name] };

/** `Name`, unless it names a method or a read-only member. */
type IfField<T, Name extends keyof T> = T[Name] extends (...args: never[]) => unknown
  ? never
  : (<U>(value: U) => U extends Pick<T, Name> ? 1 : 0) extends <U>(
        value: U,
      ) => U extends Readonly<Pick<T, Name>> ? 1 : 0
    ? never
    : Name;

/** The names of the fields of `T` that can be a key. */
export type KeyField<T> = unknown extends T
  ? string
  : [T] extends [object]
    ? Extract<
        { [Name in keyof T]-?: T[Name] extends string | number | bigint ? Name : never }[keyof T],
        string
      >
    : never;

/** Options of a neuron. */
export interface NeuronOptions<T> {
  /**
   * Keeps the last value for late subscribers, like a retained message in MQTT; see `Plexus.state`.
   * With the name of a field, or a function that returns a key, the last value of each key is kept,
   * for example one per device.
   */
  readonly keep?: boolean | KeyField<T> | ((value: T) => string) | undefined;
  /**
   * Makes the kept values survive a restart of their sender. The sending plexus needs a `store`, or
   * a NATS stream. `transmit` resolves when the value is stored.
   */
  readonly durable?: boolean | undefined;
  /** A kept value becomes stale when its key has not been updated for this long. Default: never. */
  readonly staleAfterMs?: number | undefined;
  /**
   * The sender holds its messages of this long in memory, up to 32 MiB, so that `plexo serve` and
   * `plexo record` can fetch what they have missed. Default: no history.
   */
  readonly historyMs?: number | undefined;
  /**
   * For tools that do not know the type: a state takes the key of each value from its sender (see
   * `Impulse.key`), and calls `keep` only for values that arrive without one.
   */
  readonly usesSentKeys?: boolean | undefined;
  /**
   * What happens to a message whose sender's schema gives it another meaning, as with another unit.
   * The default, `strict`, refuses it as undecodable, also if the comparison leaves a doubt, or the
   * schema does not come within 10 s. `refuse` refuses only a certain mismatch. `accept` compares no schemas.
   */
  readonly mismatch?: "strict" | "refuse" | "accept" | undefined;
}

const neuronOptionTable: OptionTable<NeuronOptions<never>> = {
  keep: "a function",
  durable: "a boolean",
  staleAfterMs: "a number",
  historyMs: "a number",
  usesSentKeys: "a boolean",
  mismatch: "a string",
};

/** By topic, the durable neuron that this process has created; undefined if it has several. */
export const durableNeurons: Map<string, Neuron | undefined> = shareState(
  "durableNeurons",
  new Map<string, Neuron | undefined>(),
);

/** Called after each change of `durableNeurons`. */
export const durableNeuronListeners: Set<() => void> = shareState(
  "durableNeuronListeners",
  new Set<() => void>(),
);

// Minifiers leave one or two letters; people rarely choose so few.
const shortenedNameLengthMax = 2;

// A neuron caches its synapses in up to this many ganglia. Further ganglia look theirs up by topic.
const synapsesMax = 16;

/**
 * A typed topic: a message type that programs can publish and subscribe to. Programs exchange
 * messages if their neurons have the same name.
 *
 * ```ts
 * const Temperature = new Neuron("Temperature", "dev.brewery", jsonCodec(schema));
 * ```
 */
export class Neuron<T = unknown> {
  static {
    shareClass(this, "Neuron");
  }

  /** The topic: `namespace.Type.codec`. */
  readonly name: string;
  /** The type's part of the topic. */
  readonly typeName: string;
  readonly namespace: Namespace;
  readonly codec: Codec<T>;
  /**
   * The class, if the neuron was created from one. It lets `transmit(instance)` find the neuron.
   */
  readonly type: ValueClass<T> | undefined;
  /** @internal True if the last value, or the last value of each key, is kept for late subscribers. */
  readonly isKept: boolean;
  /** @internal True if the kept values survive a restart of their sender. */
  readonly isDurable: boolean;
  /** @internal The age at which a kept value becomes stale; undefined if it never does. */
  readonly staleAfterMs: number | undefined;
  /** @internal See `NeuronOptions`. */
  readonly historyMs: number | undefined;
  /** @internal True if its `keep` is only a fallback, so that it cannot give a sender its keys. */
  readonly usesSentKeys: boolean;
  /** @internal See `NeuronOptions`. */
  readonly mismatch: NonNullable<NeuronOptions<never>["mismatch"]>;
  /** @internal Set by `schemaIdOf`. */
  identity: SchemaIdentity | undefined;
  /** @internal The field that holds the key, if `keep` names one. */
  readonly keyField: string | undefined;
  /** @internal Set if the neuron was created from a class. */
  readonly classValues: ClassValues | undefined;
  // Not typed as a function of T, so that a `Neuron<Reading>` is assignable to `Neuron`.
  readonly #keyOf: ((value: never) => unknown) | undefined;
  /** The neuron's synapses as a linked list, newest first. */
  #synapse: Synapse | undefined;

  // First, because a `keep` within a condition gets its parameter's type from the first overload.
  /** Creates a neuron with the type of its codec. */
  constructor(
    type: string,
    namespace: Namespace | string,
    codec: Codec<T>,
    options?: NeuronOptions<NoInfer<T>>,
  );
  /**
   * Creates a neuron that delivers instances of a class, from a codec for their fields. It does not
   * call the constructor of the class.
   */
  constructor(
    type: ValueClass<T>,
    namespace: Namespace | string,
    codec: FieldCodec<NoInfer<T>>,
    options?: NeuronOptions<NoInfer<T>>,
  );
  /**
   * @param type The type's name, or a class. A class is named by its `typeName`, or by its `name`
   *   if it has none.
   * @param namespace The topic's prefix, such as `"dev.brewery"`.
   * @param options Whether the last value is kept for late subscribers.
   * @throws {UsageError} if an argument is wrong, a part of the topic is empty or contains an
   *   invalid character, or the topic is longer than 245 bytes.
   */
  constructor(
    type: string | ValueClass<T>,
    namespace: Namespace | string,
    codec: Codec<T>,
    options?: NeuronOptions<NoInfer<T>>,
  );
  constructor(
    type: string | ValueClass<T>,
    namespace: Namespace | string,
    codec: Codec<T>,
    options: NeuronOptions<NoInfer<T>> = {},
  ) {
    this.type = typeof type === "string" ? undefined : type;
    this.typeName = typeof type === "string" ? type : nameOfClass(type);
    checkTopicPart(this.typeName, "type name");
    this.namespace = namespaceOf(namespace);
    checkCodec(codec);
    this.codec = codec;
    this.name = `${this.namespace.path}.${this.typeName}.${codec.name}`;
    checkTopic(this.name);
    const prototype = this.type?.prototype;
    if (prototype) this.classValues = new ClassValues(prototype, this.name);
    checkNeuronOptions(options);
    const { keep, durable = false, staleAfterMs, usesSentKeys = false } = options;
    this.isDurable = durable;
    this.staleAfterMs = staleAfterMs;
    this.historyMs = options.historyMs;
    this.usesSentKeys = usesSentKeys;
    this.mismatch = options.mismatch ?? "strict";
    this.isKept = keep !== undefined && keep !== false;
    this.keyField = typeof keep === "string" ? keep : undefined;
    if (typeof keep === "string") this.#keyOf = (value) => keyInField(value, keep, this.name);
    else if (typeof keep === "function") this.#keyOf = keep;
    if (durable && !codec.isRaw) {
      durableNeurons.set(this.name, durableNeurons.has(this.name) ? undefined : this);
      for (const listener of durableNeuronListeners) listener();
    }
  }

  /** @internal True if `keep` is a field or a function, so that there may be several values. */
  get hasKeys(): boolean {
    return this.#keyOf !== undefined;
  }

  /**
   * @internal Returns the key under which a value is kept, or "" if the neuron has no keys.
   * @throws {UsageError} if the `keep` function does not return a string.
   */
  keyOf(value: T): string {
    if (this.#keyOf === undefined) return "";
    const key = this.#keyOf(value as never);
    if (typeof key === "string") return key;
    throw wrongArgument(`the key that keep returns for a value of ${this.name}`, key, "a string");
  }

  /** @internal The key of a received value. @throws as `keyOf` does. */
  keyOfReceived(value: T, sentKey: string | undefined): string {
    const isSent = sentKey !== undefined && this.usesSentKeys && this.hasKeys;
    return isSent ? sentKey : this.keyOf(value);
  }

  toString(): string {
    return this.name;
  }

  /**
   * @internal Returns the neuron's synapse in a ganglion, if it is cached. With thousands of types
   *   in use, a table look-up would add 50% to the cost of a message.
   */
  synapseIn(owner: SynapseOwner): Synapse | undefined {
    let synapse = this.#synapse;
    while (synapse !== undefined && synapse.owner !== owner) synapse = synapse.older;
    return synapse;
  }

  /** @internal Caches a synapse for `synapseIn`. */
  join(synapse: Synapse): void {
    synapse.older = this.#synapse;
    this.#synapse = synapse;
    // A ganglion may be abandoned without being closed. A long-lived neuron must not keep all such
    // ganglia in memory.
    let last: Synapse | undefined = synapse;
    for (let count = 1; count < synapsesMax; count++) last = last?.older;
    if (last !== undefined) last.older = undefined;
  }

  /** @internal Undoes `join`. */
  leave(synapse: Synapse): void {
    if (this.#synapse === synapse) {
      this.#synapse = synapse.older;
      return;
    }
    for (let each = this.#synapse; each !== undefined; each = each.older) {
      if (each.older === synapse) each.older = synapse.older;
    }
  }
}

/**
 * Returns the topic of a neuron, or the topic or pattern itself.
 * @param what Names the argument in the error: "the target given to ready".
 * @throws {UsageError} if it is neither.
 */
export function topicOf(target: Neuron | string, what: string): string {
  if (typeof target === "string") return target;
  if (target instanceof Neuron) return target.name;
  checkNeuronCopy(what, target);
  throw wrongArgument(what, target, "a Neuron, or a topic as text");
}

/** @throws {UsageError} if the argument of `call` is not a neuron. */
export function checkNeuron(neuron: Neuron, call: string): void {
  if (neuron instanceof Neuron) return;
  const what = `the neuron given to ${call}`;
  checkNeuronCopy(what, neuron);
  if (isQuestion(neuron)) throw questionError(what, { given: neuron });
  throw wrongArgument(
    what,
    neuron,
    "a Neuron (only reactRaw and transmitRaw take a topic as text)",
  );
}

/**
 * @throws {UsageError} if `given`, which is not a `Neuron`, is a neuron from another version of plexo.
 */
export function checkNeuronCopy(what: string, given: unknown): void {
  checkNotFromOtherCopy(what, given, ["typeName", "namespace", "codec"]);
}

/** Checks the shape, because the module of `Question` imports this one. */
export function isQuestion(given: unknown): boolean {
  return (given as { readonly asked?: unknown } | null | undefined)?.asked instanceof Neuron;
}

/** The error for a `Question` in the place of a neuron. */
export function questionError(what: string, details: Record<string, unknown>): UsageError {
  const advice = "use ask to send a request, and answer to handle requests";
  return new UsageError(`${what} is a Question; ${advice}`, { details });
}

/** How to make a type kept. It omits key functions, which other languages cannot run. */
export const keepAdvice =
  'keep: "FIELD" with the name of the key field, or keep: true for a single value';

/** @throws {UsageError} */
export function keyInField(value: unknown, field: string, topic: string): string {
  const key = (value as Record<string, unknown> | null | undefined)?.[field];
  if (typeof key === "string" || typeof key === "number" || typeof key === "bigint")
    return `${key}`;
  throw wrongArgument(`the key field ${field} of a value of ${topic}`, key, "a string or a number");
}

function namespaceOf(namespace: Namespace | string): Namespace {
  if (typeof namespace === "string") return new Namespace(namespace);
  if (namespace instanceof Namespace) return namespace;
  const what = "the namespace given to Neuron";
  checkNotFromOtherCopy(what, namespace, ["parts", "path"]);
  throw wrongArgument(what, namespace, 'a string such as "dev.brewery", or a Namespace');
}

/** @throws {UsageError} */
function checkNeuronOptions<T>(options: NeuronOptions<T>): void {
  // JavaScript callers may pass null. The table allows one type per option, but `keep` may also be
  // a boolean or the name of a field.
  const given = (options as typeof options | null)?.keep;
  const isOther = typeof given === "boolean" || (typeof given === "string" && given !== "");
  if (
    !isOther &&
    given !== undefined &&
    typeof given !== "function" &&
    Object.hasOwn(options, "keep")
  ) {
    const expected = "the name of the key field, a boolean or a function";
    throw wrongArgument("the option keep of Neuron", given, expected);
  }
  checkOptions("Neuron", isOther ? { ...options, keep: undefined } : options, neuronOptionTable);
  const { keep, durable, staleAfterMs, historyMs, usesSentKeys, mismatch } = options;
  if (mismatch !== undefined) checkChoice("mismatch", mismatch, ["strict", "refuse", "accept"]);
  if (staleAfterMs !== undefined) {
    checkRange("staleAfterMs", staleAfterMs, 1, Number.MAX_SAFE_INTEGER);
  }
  if (historyMs !== undefined) checkRange("historyMs", historyMs, 1, Number.MAX_SAFE_INTEGER);
  const [option] =
    Object.entries({ durable, staleAfterMs, usesSentKeys }).find(([, is]) => is) ?? [];
  if (option === undefined || keep) return;
  throw new UsageError(`the option ${option} of Neuron applies to kept values; add ${keepAdvice}`, {
    details: { option },
  });
}

function checkCodec(codec: Codec<unknown>): void {
  // Checked first, because zod schemas also have functions of these names.
  if (isSchema(codec)) {
    throw new UsageError("the codec given to Neuron is a schema; wrap it, as in jsonCodec(schema)");
  }
  if (!hasFunctions(codec, ["encode", "decode"])) {
    throw wrongArgument("the codec given to Neuron", codec, expectedOf(codec));
  }
  checkTopicPart(codec.name, "codec name");
}

function isSchema(given: unknown): boolean {
  const { "~standard": standard } = (given ?? {}) as { readonly "~standard"?: unknown };
  return standard !== undefined;
}

function expectedOf(given: unknown): string {
  return typeof given === "function" && given.name.endsWith("Codec")
    ? `what it returns: ${given.name}(…)`
    : "an object with a name, and the functions encode and decode";
}

function nameOfClass(type: ValueClass<unknown>): string {
  // Every class is a function, but the `ValueClass` interface does not say so.
  if (typeof (type as unknown) !== "function") {
    throw wrongArgument("the type given to Neuron", type, "its name, or a class");
  }
  if (type.typeName !== undefined) return type.typeName;
  if (type.name === "") {
    throw new UsageError("the class of a neuron has no name; give it a static typeName");
  }
  if (type.name.length <= shortenedNameLengthMax) {
    reportUnhandled({
      kind: "name-shortened",
      message:
        `class ${type.name} looks shortened by a minifier; its name is part of the address, ` +
        "so give it a static typeName",
    });
  }
  return type.name;
}
