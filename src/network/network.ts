/** Network (plain term: overview): which plexuses there are, and which types they exchange. */
import { checkFunction, wrongArgument } from "../checks/given.ts";
import { systemClock } from "../io/clock.ts";
import {
  type Description,
  keyOf,
  type NodeDescription,
  networkNeuron,
  type SchemaText,
  type TypeDescription,
} from "../plexus/network/description.ts";
import type { Trouble as ToldTrouble } from "../plexus/network/troubles.ts";
import type { Plexus } from "../plexus.ts";
import type { State, StateEntry, StateReadiness } from "../state.ts";
import type { Subscription } from "../subscription.ts";
import { checkPattern, isPattern, matches, type TopicPattern } from "../topic.ts";
import { legacyCodeOf } from "./legacy-codes.ts";
import { type SampleSeries, Samples } from "./samples.ts";

/** A plexus on the network. */
export interface NetworkNode extends Omit<NodeDescription, "kind" | "clockMs"> {
  /** As in `impulse.id.origin`, in hexadecimal. */
  readonly id: string;
}

/**
 * Where a node is: its transports, each with what separates it from others at the same address, such
 * as a NATS prefix.
 */
export function placesOf({ transports, links }: NetworkNode): readonly string[] {
  return transports.map((each, index) => {
    const realm = links[index]?.realm;
    return realm === undefined ? each : `${each} (${realm})`;
  });
}

/** A type that somebody sends or listens to. */
export interface NetworkType {
  readonly topic: string;
  readonly senders: readonly TypeSender[];
  readonly listeners: readonly TypeListener[];
  /** Messages a second, of all senders; undefined while that is not known. */
  readonly perSecond: number | undefined;
  /**
   * True if messages arrive although `senders` is empty: they come from a program that does not
   * describe itself. `perSecond` is then the rate at a listener.
   */
  readonly hasUnknownSender?: true;
  /** When the last one was sent; undefined if none was since you began to look. */
  readonly lastSent: Date | undefined;
  /** Describes its values; from a sender, if one has provided it. */
  readonly schema: SchemaText | undefined;
}

/** A node that has sent messages of a type. */
export interface TypeSender {
  /** The `id` of a node. */
  readonly node: string;
  readonly sentCount: number;
  readonly perSecond: number | undefined;
  readonly lastSent: Date | undefined;
  /** How many receivers it has, not counting those that only watch; undefined if it cannot know. */
  readonly receiverCount: number | undefined;
  /** Its transports whose filters exclude the type. */
  readonly withheldFrom: readonly string[];
  readonly schema: SchemaText | undefined;
}

/** A node whose `ready` waits for receivers of a type. */
export interface TypeWaiter {
  /** The `id` of a node. */
  readonly node: string;
  /** How many receivers it waits for. */
  readonly awaitedCount: number;
}

/** A node that reacts to a type. */
export interface TypeListener {
  /** The `id` of a node. */
  readonly node: string;
  readonly reactantCount: number;
  /** The topic of its answers to questions of this type; undefined if it answers none. */
  readonly answerTopic: string | undefined;
  /** How often they were called. */
  readonly deliveredCount: number;
  /** For how long none of them has finished; undefined if none is busy. */
  readonly busyMs: number | undefined;
  /** How many messages wait for them. */
  readonly waitingCount: number;
  /** Its transports whose filters exclude the type. */
  readonly withheldFrom: readonly string[];
  readonly schema: SchemaText | undefined;
}

/** A pattern that a node wants. */
export interface NodePattern {
  readonly node: string;
  readonly pattern: TopicPattern;
  /** False if it only forwards what matches. */
  readonly isListened: boolean;
}

/** What has gone wrong at a node recently. Equal incidents are one trouble. */
export interface Trouble extends Omit<ToldTrouble, "lastMs"> {
  /** The `id` of the node. */
  readonly node: string;
  /** When it last happened, by the clock of this computer. */
  readonly last: Date;
}

/** The new state of what has changed. */
export type NetworkChange =
  | { readonly kind: "nodes"; readonly nodes: readonly NetworkNode[] }
  /** `type` is undefined if nobody uses it any more. */
  | { readonly kind: "type"; readonly topic: string; readonly type: NetworkType | undefined };

/** How long `ready` waits for a plexus that is still writing out its schemas. */
const partialMsMax = 20_000;
const partialCheckMs = 50;

/**
 * What the plexuses of a network say about themselves and their types, this one included. They do so
 * only while somebody looks, so close it when you are done.
 *
 * ```ts
 * const network = new Network(plexus);
 * await network.ready;
 * for (const { topic, senders, listeners } of network.types) console.log(topic, senders, listeners);
 * network.on("change", (change) => console.log(change));
 * ```
 */
export class Network implements Disposable {
  readonly #state: State<Description>;
  /** When troubles have arrived: the clocks of other computers may be wrong. */
  readonly #arrivedMs = new WeakMap<Description, number>();
  /** The same for the descriptions of nodes, by the monotonic clock. */
  readonly #nodeArrivedMs = new WeakMap<Description, number>();
  readonly #samples = new Samples();
  #isClosed = false;
  #ready: Promise<StateReadiness> | undefined;

  /** @throws {ClosedError} if the plexus is closed. */
  constructor(plexus: Plexus) {
    this.#state = plexus.state(networkNeuron);
    this.#state.on("change", ({ key }) => {
      if (key === keyOf.node) for (const { value } of this.#living(key)) this.#nodeArrivalOf(value);
      else if (!key.includes(" ")) this.samplesOf(key);
      else if (key.endsWith(keyOf.troubles())) {
        for (const { value } of this.#living(key)) this.#arrivalOf(value);
      }
    });
  }

  /** Resolves when all who could be asked have answered. Rejects if it is closed first. */
  get ready(): Promise<StateReadiness> {
    if (this.#ready === undefined) {
      this.#ready = this.#whenDescribed();
      // As with a state, closing is no unhandled rejection.
      this.#ready.catch(() => {});
    }
    return this.#ready;
  }

  async #whenDescribed(): Promise<StateReadiness> {
    const readiness = await this.#state.ready;
    const endsMs = systemClock.nowMs() + partialMsMax;
    const partialCount = (): number => this.nodes.filter(({ isPartial }) => isPartial).length;
    while (partialCount() > 0 && !this.#isClosed && systemClock.nowMs() < endsMs) {
      await new Promise<void>((resolve) => systemClock.startTimer(partialCheckMs, resolve));
    }
    if (partialCount() === 0) return readiness;
    return { isComplete: false, missingCount: readiness.missingCount + partialCount() };
  }

  /** The plexuses, sorted by name. */
  get nodes(): readonly NetworkNode[] {
    const nodes: NetworkNode[] = [];
    for (const { value, sender } of this.#living("")) {
      if (value.kind !== "node") continue;
      const { kind: _, clockMs: _clockMs, ...node } = value;
      nodes.push({ id: sender, ...node });
    }
    return nodes.toSorted(
      (one, other) => compare(one.name, other.name) || compare(one.id, other.id),
    );
  }

  /** The types, sorted by topic. */
  get types(): readonly NetworkType[] {
    // Other keys are no topics.
    return [...this.#state.keys()].toSorted(compare).flatMap((key) => this.type(key) ?? []);
  }

  /**
   * The types whose topics match, sorted by topic.
   * @throws {UsageError} if the pattern is malformed.
   */
  matching(pattern: TopicPattern): readonly NetworkType[] {
    checkPattern(pattern);
    return this.types.filter(({ topic }) => matches(pattern, topic));
  }

  /** One type; undefined if nobody uses it. */
  type(topic: string): NetworkType | undefined {
    const senders: TypeSender[] = [];
    const listeners: TypeListener[] = [];
    const arrivalRates: number[] = [];
    const schemas = this.#schemasOf(topic);
    for (const { value, sender: node } of this.#living(topic)) {
      if (value.kind !== "type") continue;
      const schema = schemas.get(node);
      if (value.sentCount > 0) senders.push(senderOf(node, value, schema));
      if (value.reactantCount > 0) listeners.push(listenerOf(node, value, schema));
      if (value.arrivalsPerSecond !== undefined) arrivalRates.push(value.arrivalsPerSecond);
    }
    if (senders.length === 0 && listeners.length === 0) return undefined;
    const hasUnknownSender = senders.length === 0 && arrivalRates.length > 0;
    const rates = hasUnknownSender
      ? [Math.max(...arrivalRates)]
      : senders.flatMap(({ perSecond }) => perSecond ?? []);
    const times = senders.flatMap(({ lastSent }) => lastSent?.getTime() ?? []);
    return {
      topic,
      senders,
      listeners,
      perSecond: rates.length === 0 ? undefined : rates.reduce((sum, rate) => sum + rate, 0),
      ...(hasUnknownSender && { hasUnknownSender }),
      lastSent: times.length === 0 ? undefined : new Date(Math.max(...times)),
      schema: [...senders, ...listeners].find(({ schema }) => schema !== undefined)?.schema,
    };
  }

  /**
   * What has gone wrong with a type or, without `topic`, with connections; the latest of each node
   * last.
   */
  troubles(topic?: string): readonly Trouble[] {
    return this.#living(keyOf.troubles(topic)).flatMap(({ value, sender: node }) => {
      if (value.kind !== "troubles") return [];
      const { toldMs } = value;
      const isLegacy = this.clockOf(node) === undefined;
      const aheadMs = toldMs === undefined ? 0 : toldMs - this.#arrivalOf(value);
      return value.troubles.map(({ lastMs, ...each }) => {
        const code = each.code ?? (isLegacy ? legacyCodeOf(each.message) : undefined);
        return { node, ...each, code, last: new Date(lastMs - aheadMs) };
      });
    });
  }

  /** The nodes whose `ready` waits for receivers of a type. */
  waiting(topic: string): readonly TypeWaiter[] {
    return this.#living(topic).flatMap(({ value, sender: node }) => {
      const awaitedCount = value.kind === "type" ? value.awaitedCount : undefined;
      return awaitedCount === undefined ? [] : { node, awaitedCount };
    });
  }

  /** The nodes that forward a type from one network to another. */
  forwarders(topic: string): readonly string[] {
    return this.#living(topic).flatMap(({ value, sender: node }) => {
      return value.kind === "type" && value.isForwarded === true ? node : [];
    });
  }

  /** @internal */
  get patterns(): readonly NodePattern[] {
    return [...this.#state.keys()].filter(isPattern).flatMap((pattern) => {
      return this.#living(pattern).flatMap(({ value, sender: node }) => {
        if (value.kind !== "type" || value.patternUse === undefined) return [];
        return { node, pattern, isListened: value.patternUse === "listens" };
      });
    });
  }

  /** @internal The recent descriptions of a type, by node. */
  samplesOf(topic: string): ReadonlyMap<string, SampleSeries> {
    const current = new Map<string, TypeDescription>();
    for (const { value, sender } of this.#living(topic)) {
      if (value.kind === "type") current.set(sender, value);
    }
    return this.#samples.update(topic, current, systemClock.nowMs());
  }

  /** @internal What the monotonic clock of a node shows now; undefined for plexo 0.2. */
  clockOf(node: string): number | undefined {
    const value = this.#nodeOf(node);
    if (value?.clockMs === undefined) return undefined;
    return value.clockMs + systemClock.nowMs() - this.#nodeArrivalOf(value);
  }

  /** @internal A time of this program's monotonic clock since which a node has been observed. */
  seenSinceMs(node: string): number | undefined {
    const value = this.#nodeOf(node);
    return value && this.#nodeArrivalOf(value);
  }

  /** Calls `listener` when a plexus joins or leaves, and when something about a type changes. */
  on(event: "change", listener: (change: NetworkChange) => unknown): Subscription {
    // The type allows no other event, but a program may not have been checked.
    if ((event as string) !== "change") {
      throw wrongArgument("the event given to on", event, '"change"');
    }
    checkFunction('the listener given to on("change")', listener);
    const gone = new Set<string>();
    return this.#state.on("change", ({ key }) => {
      if (key === keyOf.node) return listener({ kind: "nodes", nodes: this.nodes });
      // The troubles with connections are of no type, and neither are patterns.
      if (key.startsWith(" ") || isPattern(key)) return undefined;
      const [topic = ""] = key.split(" ");
      const type = this.type(topic);
      if (type !== undefined) gone.delete(topic);
      // What is said of a type has several keys, which go together.
      else if (gone.has(topic)) return undefined;
      else {
        if (gone.size === 0) queueMicrotask(() => gone.clear());
        gone.add(topic);
      }
      return listener({ kind: "type", topic, type });
    });
  }

  /** Stops looking. What is known stays readable. */
  close(): void {
    this.#isClosed = true;
    this.#state.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #arrivalOf(value: Description): number {
    const known = this.#arrivedMs.get(value) ?? Date.now();
    this.#arrivedMs.set(value, known);
    return known;
  }

  #nodeOf(node: string): NodeDescription | undefined {
    const { value } = this.#living(keyOf.node).find(({ sender }) => sender === node) ?? {};
    return value?.kind === "node" ? value : undefined;
  }

  #nodeArrivalOf(value: Description): number {
    const known = this.#nodeArrivedMs.get(value) ?? systemClock.nowMs();
    this.#nodeArrivedMs.set(value, known);
    return known;
  }

  /** By sender. */
  #schemasOf(topic: string): ReadonlyMap<string, SchemaText> {
    const schemas = new Map<string, SchemaText>();
    for (const { value, sender } of this.#living(keyOf.schema(topic))) {
      if (value.kind !== "schema") continue;
      const { notation, text, typeName, descriptorSet } = value;
      const descriptors = descriptorSet === undefined ? {} : { typeName, descriptorSet };
      schemas.set(sender, { notation, text, ...descriptors });
    }
    return schemas;
  }

  /** What those plexuses say that are still there. */
  #living(key: string): LivingEntry[] {
    return this.#state.all(key).filter((entry): entry is LivingEntry => {
      return !entry.isStale && entry.sender !== undefined;
    });
  }
}

type LivingEntry = StateEntry<Description> & { readonly sender: string };

function senderOf(
  node: string,
  { sentCount, perSecond, lastSentMs, receiverCount, withheldFrom }: TypeDescription,
  schema: SchemaText | undefined,
): TypeSender {
  const lastSent = lastSentMs === undefined ? undefined : new Date(lastSentMs);
  return { node, sentCount, perSecond, lastSent, receiverCount, withheldFrom, schema };
}

function listenerOf(
  node: string,
  description: TypeDescription,
  schema: SchemaText | undefined,
): TypeListener {
  const { reactantCount, answerTopic, deliveredCount, busyMs, waitingCount } = description;
  const { withheldFrom } = description;
  const reactants = { reactantCount, answerTopic, deliveredCount, busyMs, waitingCount };
  return { node, ...reactants, withheldFrom, schema };
}

function compare(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}
