/** A live view of the plexuses on a network, and of the types that they exchange. */

import { failureIncident } from "../../core/incident.ts";
import { type ReadableStore, subscribeTo } from "../../core/readable-store.ts";
import type { KeyWatcher, SourceEntry, State, StateReadiness } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { checkPattern, isPattern, matches, type TopicPattern } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import { Pacer } from "../../io/pacer.ts";
import type { ControlServices } from "../../plexus/control-services.ts";
import {
  type Description,
  isSender,
  type KeptDescription,
  keyOf,
  type NodeDescription,
  networkNeuron,
  type SchemaText,
  type TypeDescription,
} from "../../plexus/network/description.ts";
import type { Trouble as ReportedTrouble } from "../../plexus/network/trouble-log.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import { checkFunction, wrongArgument } from "../../util/checks/arguments.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";
import { type SampleSeries, Samples } from "./samples.ts";
import { SharedSchemas } from "./shared-schemas.ts";
import { Variants } from "./variants.ts";

/** A plexus on the network. */
export interface NetworkNode
  extends Omit<NodeDescription, "kind" | "clockMs" | "wallClockMs" | "hasOldCounts"> {
  /** As in `impulse.id.origin`, in hexadecimal. */
  readonly id: string;
}

/**
 * Returns the addresses of a node: its transports, each with what separates it from others at the
 * same address, such as a NATS prefix.
 */
export function placesOf({ transports, links }: NetworkNode): readonly string[] {
  return transports.map((each, index) => {
    const realm = links[index]?.realm;
    return realm === undefined ? each : `${each} (${realm})`;
  });
}

/** A type that at least one node sends or subscribes to. */
export interface NetworkType {
  readonly topic: string;
  readonly senders: readonly TypeSender[];
  readonly listeners: readonly TypeListener[];
  /** Messages per second, summed over all senders; undefined until a rate is known. */
  readonly perSecond: number | undefined;
  /**
   * True if messages arrive although `senders` is empty: they come from a program that does not
   * describe itself. `perSecond` is then the rate at a listener.
   */
  readonly hasUnknownSender?: true;
  /** When the last message was sent; undefined if none was since this `Network` was created. */
  readonly lastSent: Date | undefined;
  /** The schema of its values. That of a sender takes precedence over that of a listener. */
  readonly schema: SchemaText | undefined;
  /** Present if its values are kept (retained): as its senders report, or else its listeners. */
  readonly kept?: KeptDescription;
}

/** A node that has sent messages of a type, or has restored its values from a store. */
export interface TypeSender {
  /** The `id` of a node. */
  readonly node: string;
  readonly sentCount: number;
  readonly perSecond: number | undefined;
  readonly lastSent: Date | undefined;
  /** The number of its receivers, without passive ones; undefined if it cannot count them. */
  readonly receiverCount: number | undefined;
  /** Its transports whose filters exclude the type. */
  readonly withheldFrom: readonly string[];
  readonly schema: SchemaText | undefined;
  /** @internal True for a tool that has taken the schema from another program. */
  readonly isRaw?: true;
  /** False if it does not keep the values; undefined if it does not report that. */
  readonly kept?: KeptDescription | false | undefined;
}

/** A node whose `ready` waits for receivers of a type. */
export interface TypeWaiter {
  /** The `id` of a node. */
  readonly node: string;
  /** How many receivers it waits for. */
  readonly awaitedCount: number;
}

/** A node that subscribes to a type, or handles requests of it. */
export interface TypeListener {
  /** The `id` of a node. */
  readonly node: string;
  readonly reactantCount: number;
  /** The topic of its replies to requests of this type; undefined if it is not a responder. */
  readonly answerTopic: string | undefined;
  /** The field that holds the key of a request (`Question.keyField`). */
  readonly requestKeyField?: string | undefined;
  /** The schema of its replies. */
  readonly answerSchema?: SchemaText | undefined;
  /** The schema of its errors' data (`Question.failure`). Absent if its requests have no schema. */
  readonly failureSchema?: SchemaText | undefined;
  /** How often its reactants (handlers) were called. */
  readonly deliveredCount: number;
  /** How long its reactants have gone without finishing a call; undefined if none is busy. */
  readonly busyMs: number | undefined;
  /** The number of messages in the queues of its reactants. */
  readonly waitingCount: number;
  /** Its transports whose filters exclude the type. */
  readonly withheldFrom: readonly string[];
  /** Undefined, like `kept`, for a WebSocket client that may only read the type. */
  readonly schema: SchemaText | undefined;
  /** False if its neuron has no `keep`; undefined if it does not report that. */
  readonly kept?: KeptDescription | false | undefined;
}

/** A pattern that a node subscribes to or forwards. */
export interface NodePattern {
  readonly node: string;
  readonly pattern: TopicPattern;
  /** False if the node only forwards the matching messages. */
  readonly isListened: boolean;
}

/** A recent problem at a node. Equal incidents are merged into one `Trouble`. */
export interface Trouble extends Omit<ReportedTrouble, "lastMs"> {
  /** The `id` of the node. */
  readonly node: string;
  /** When it last happened, by the clock of this machine. */
  readonly last: Date;
}

/** An event of `Network.on("change")`, with the new state of the nodes or of one type. */
export type NetworkChange =
  | { readonly kind: "nodes"; readonly nodes: readonly NetworkNode[] }
  /** `type` is undefined if no node uses the type any more. */
  | { readonly kind: "type"; readonly topic: string; readonly type: NetworkType | undefined };

/** The contents of a `Network` at one moment. It never changes. */
export interface NetworkSnapshot {
  readonly nodes: readonly NetworkNode[];
  readonly types: readonly NetworkType[];
  /** True once `Network.ready` has resolved. */
  readonly isReady: boolean;
  /** What `Network.ready` has resolved with. */
  readonly readiness: StateReadiness | undefined;
}

/** How long `ready` waits for a plexus that is still serializing its schemas. */
const partialMsMax = 20_000;
const partialCheckMs = 50;
/** How long `ready` waits for a plexus to resume its counters, and how often it asks again. */
const countersMsMax = 2_000;
const countersRetryMs = 500;

/**
 * A live view of the plexuses on a network, including this one, and of their types. Plexuses
 * publish their descriptions only while they are observed, so close it when you are done.
 *
 * ```ts
 * const network = new Network(plexus);
 * await network.ready;
 * for (const { topic, senders, listeners } of network.types) console.log(topic, senders, listeners);
 * network.on("change", (change) => console.log(change));
 * ```
 */
export class Network implements ReadableStore<NetworkSnapshot>, Disposable {
  /** @internal For a view that precedes the transports: `ready` then waits for their plexuses too. */
  transportsAdded: Promise<void> | undefined;
  readonly #state: State<Description>;
  readonly #ended: Promise<void>;
  readonly #plexus: Plexus;
  /** When each list of troubles arrived, because the clocks of other machines may be wrong. */
  readonly #arrivedMs = new WeakMap<Description, number>();
  readonly #schemas = new SharedSchemas();
  readonly #samples = new Samples();
  #isClosed = false;
  #isCounting = false;
  #ready: Promise<StateReadiness> | undefined;
  #readiness: StateReadiness | undefined;
  #nodes: readonly NetworkNode[] = [];
  #types: readonly NetworkType[] = [];
  /** The versions of the state from which the two lists were made. */
  readonly #versions: { nodes?: number | undefined; types?: number | undefined } = {};
  #snapshot: NetworkSnapshot | undefined;

  /** @throws {ClosedError} if the plexus is closed. */
  constructor(plexus: Plexus);
  /** @internal With `skipsCounters`, counters and troubles are old until `setCounting(true)`. */
  constructor(plexus: Plexus, options: { readonly skipsCounters: boolean });
  constructor(plexus: Plexus, { skipsCounters = false } = {}) {
    this.#plexus = plexus;
    plexus.internals.host.checkOpen();
    // First, so that the first `follow` already asks for counters.
    this.setCounting(!skipsCounters);
    this.#state = plexus.state(networkNeuron);
    const { ended } = this.#state.source.watch((key, nodes) => {
      if (key === keyOf.node) return;
      if (!key.includes(" ")) this.#addSamples(key, nodes);
      else if (key.endsWith(keyOf.troubles())) {
        for (const { value } of this.#liveEntries(key, nodes)) this.#arrivalOf(value);
      }
    });
    this.#ended = ended;
  }

  /**
   * Resolves when all reachable plexuses have described themselves. Rejects if closed before that.
   */
  get ready(): Promise<StateReadiness> {
    if (this.#ready === undefined) {
      this.#ready = this.#whenDescribed().then((readiness) => {
        this.#readiness = readiness;
        this.#state.source.touch();
        return readiness;
      });
      // As with a `State`, closing must not cause an unhandled rejection.
      this.#ready.catch(() => {});
    }
    return this.#ready;
  }

  async #whenSynced(): Promise<StateReadiness> {
    const first = await this.#state.ready;
    if (this.transportsAdded === undefined) return first;
    await this.transportsAdded;
    const second = this.#plexus.internals.control.services?.kept.resync(networkNeuron.name);
    return (await Promise.race([second, this.#ended])) ?? first;
  }

  async #whenDescribed(): Promise<StateReadiness> {
    const readiness = await this.#whenSynced();
    const endsMs = systemClock.nowMs() + partialMsMax;
    const partialCount = (): number => this.nodes.filter(({ isPartial }) => isPartial).length;
    while (partialCount() > 0 && !this.#isClosed && systemClock.nowMs() < endsMs) {
      await new Promise<void>((resolve) => systemClock.startTimer(partialCheckMs, resolve));
    }
    const lateCount = (await this.counted()) + partialCount();
    if (lateCount === 0) return readiness;
    return { isComplete: false, missingCount: readiness.missingCount + lateCount };
  }

  /** @internal Starts or stops asking the plexuses for their counters. */
  setCounting(isCounting: boolean): void {
    if (this.#isClosed || isCounting === this.#isCounting) return;
    this.#isCounting = isCounting;
    setCounterDemand(this.#plexus.internals.control.obtain(), this, isCounting);
  }

  /**
   * @internal Waits for current counters. Another reader in the plexus may have subscribed without
   * them.
   * @returns The number of plexuses whose counters are still old.
   */
  async counted(): Promise<number> {
    const { control, host } = this.#plexus.internals;
    for (let waitedMs = 0; this.#isCounting && !host.isClosing(); waitedMs += partialCheckMs) {
      const { length } = this.#liveEntries(keyOf.node).filter(
        ({ value }) => value.kind === "node" && value.hasOldCounts === true,
      );
      if (length === 0 || waitedMs >= countersMsMax) return length;
      // A datagram may have been lost.
      if (waitedMs > 0 && waitedMs % countersRetryMs === 0)
        control.services?.router.renew(networkNeuron.name);
      await new Promise<void>((resolve) => systemClock.startTimer(partialCheckMs, resolve));
    }
    return 0;
  }

  /** @internal Like `ready`, but also waits until a transport has discovered its slow peers. */
  async discovered(): Promise<StateReadiness> {
    const readiness = await this.ready;
    const sync = this.#plexus.internals.control.services?.router.syncOf(networkNeuron.name);
    const isPending = (): boolean => sync?.lateSync?.wasDiscovering === true && !this.#isClosed;
    while (isPending() && !this.#plexus.internals.host.isClosing()) {
      await new Promise<void>((resolve) => systemClock.startTimer(partialCheckMs, resolve));
    }
    if (sync?.outcome === undefined || this.nodes.some(({ isPartial }) => isPartial))
      return readiness;
    return { isComplete: sync.outcome.isSure, missingCount: sync.outcome.missing.length };
  }

  /** The current nodes and types. It returns the same object until they or the readiness change. */
  readonly getSnapshot = (): NetworkSnapshot => {
    // The readiness is determined only on demand.
    void this.ready;
    const { nodes, types } = this;
    const readiness = this.#readiness;
    const last = this.#snapshot;
    if (last?.nodes === nodes && last.types === types && last.readiness === readiness) return last;
    this.#snapshot = Object.freeze({ nodes, types, isReady: readiness !== undefined, readiness });
    return this.#snapshot;
  };

  /**
   * Calls `listener` with the current snapshot at once, and with a new one at the end of each
   * event-loop tick in which the network has changed.
   * @returns A function that unsubscribes.
   */
  readonly subscribe = (listener: (snapshot: NetworkSnapshot) => void): (() => void) =>
    subscribeTo(this.#state.source, this.getSnapshot, listener);

  /** Whether a list is up to date. If it is not, the caller has to rebuild it. */
  #isCurrent(list: "nodes" | "types"): boolean {
    const { version } = this.#state.source;
    const isCurrent = version !== undefined && version === this.#versions[list];
    this.#versions[list] = version;
    return isCurrent;
  }

  /** The plexuses, sorted by name. The list and each node are the same object until they change. */
  get nodes(): readonly NetworkNode[] {
    if (this.#isCurrent("nodes")) return this.#nodes;
    const nodes: NetworkNode[] = [];
    for (const { value, sender } of this.#liveEntries("")) {
      if (value.kind !== "node") continue;
      const {
        kind: _,
        clockMs: _clockMs,
        wallClockMs: _wallClockMs,
        hasOldCounts: _hasOldCounts,
        ...node
      } = value;
      nodes.push({ id: sender, ...node });
    }
    nodes.sort((one, other) => compare(one.name, other.name) || compare(one.id, other.id));
    this.#nodes = reuseEach(this.#nodes, nodes, ({ id }) => id);
    return this.#nodes;
  }

  /** The types, sorted by topic. The list and each type are the same object until they change. */
  get types(): readonly NetworkType[] {
    if (this.#isCurrent("types")) return this.#types;
    // `type` returns undefined for keys that are not topics.
    const types = [...this.#state.keys()].sort(compare).flatMap((key) => this.type(key) ?? []);
    this.#types = reuseEach(this.#types, types, ({ topic }) => topic);
    return this.#types;
  }

  /**
   * The types whose topics match, sorted by topic.
   * @throws {UsageError} if the pattern is malformed.
   */
  matching(pattern: TopicPattern): readonly NetworkType[] {
    checkPattern(pattern);
    return this.types.filter(({ topic }) => matches(pattern, topic));
  }

  /**
   * @internal Like `type`, but its listeners include the schemas of read-only clients. Use them only to
   * diagnose those clients.
   */
  typeWithReaders(topic: string): NetworkType | undefined {
    const type = this.type(topic);
    if (type === undefined) return undefined;
    const schemas = new Map<string, SchemaText | undefined>();
    for (const { value, sender } of this.#liveEntries(keyOf.schema(topic)))
      if (value.kind === "schema") schemas.set(sender, value.readerSchema);
    const listeners = type.listeners.map((each) => ({
      ...each,
      schema: each.schema ?? schemas.get(each.node),
    }));
    return { ...type, listeners };
  }

  /** Returns one type; undefined if no node uses it. */
  type(topic: string): NetworkType | undefined {
    return this.typeAmong(topic, undefined);
  }

  /** @internal Like `type`, as if the network had only these nodes. @param nodes Undefined for all. */
  typeAmong(topic: string, nodes: readonly string[] | undefined): NetworkType | undefined {
    const senders: TypeSender[] = [];
    const listeners: TypeListener[] = [];
    const arrivalRates: number[] = [];
    const schemas = this.#schemasOf(topic, nodes);
    const rawSenders = this.#rawSendersOf(topic, nodes);
    const replySchemas = new Map<string, ReadonlyMap<string, SchemaText>>();
    for (const { value, sender: node } of this.#liveEntries(topic, nodes)) {
      if (value.kind !== "type") continue;
      const schema = schemas.get(node);
      const isRaw = rawSenders.has(node);
      if (isSender(value))
        senders.push({ ...senderOf(node, value, schema), ...(isRaw && { isRaw }) });
      if (value.reactantCount > 0) {
        const { answerTopic } = value;
        const answerSchema = answerTopic
          ? obtain(replySchemas, answerTopic, () => this.#schemasOf(answerTopic, nodes)).get(node)
          : undefined;
        const failureSchema = answerTopic ? this.#failureOf(topic, node) : undefined;
        const listener = listenerOf(node, value, isRaw ? undefined : schema);
        listeners.push({ ...listener, answerSchema, failureSchema });
      }
      if (value.arrivalsPerSecond !== undefined) arrivalRates.push(value.arrivalsPerSecond);
    }
    if (senders.length === 0 && listeners.length === 0) return undefined;
    const hasUnknownSender = senders.length === 0 && arrivalRates.length > 0;
    const rates = hasUnknownSender
      ? [Math.max(...arrivalRates)]
      : senders.flatMap(({ perSecond }) => perSecond ?? []);
    const times = senders.flatMap(({ lastSent }) => lastSent?.getTime() ?? []);
    const reported = keptOfType(senders, listeners);
    // A tool knows no key field, and must not hide that of the programs.
    const isProgram = ({ node }: TypeSender | TypeListener): boolean => !rawSenders.has(node);
    const declared = keptOfType(senders.filter(isProgram), listeners.filter(isProgram));
    const kept = reported && { ...reported, keyField: declared?.keyField };
    // A tool's schema is a copy, which may be out of date, so it comes last.
    const uses = [...senders.filter(({ isRaw }) => !isRaw), ...listeners, ...senders];
    return {
      topic,
      senders,
      listeners,
      perSecond: rates.length === 0 ? undefined : rates.reduce((sum, rate) => sum + rate, 0),
      ...(hasUnknownSender && { hasUnknownSender }),
      lastSent: times.length === 0 ? undefined : new Date(Math.max(...times)),
      schema: uses.find(({ schema }) => schema !== undefined)?.schema,
      ...(kept && { kept }),
    };
  }

  /**
   * @internal Returns the recent problems with a type or, without `topic`, with connections. Those of each
   * node are listed oldest first.
   */
  troubles(topic?: string): readonly Trouble[] {
    return this.#liveEntries(keyOf.troubles(topic)).flatMap(({ value, sender: node }) => {
      if (value.kind !== "troubles") return [];
      const { toldMs } = value;
      const aheadMs = toldMs === undefined ? 0 : toldMs - this.#arrivalOf(value);
      return value.troubles.map(({ lastMs, ...each }) => {
        return { node, ...each, last: new Date(lastMs - aheadMs) };
      });
    });
  }

  /** @internal The nodes whose `ready` waits for receivers of a type. */
  waiting(topic: string): readonly TypeWaiter[] {
    return this.#liveEntries(topic).flatMap(({ value, sender: node }) => {
      const awaitedCount = value.kind === "type" ? value.awaitedCount : undefined;
      return awaitedCount === undefined ? [] : { node, awaitedCount };
    });
  }

  /** @internal The nodes that forward a type from one network to another. */
  forwarders(topic: string): readonly string[] {
    return this.#liveEntries(topic).flatMap(({ value, sender: node }) => {
      return value.kind === "type" && value.isForwarded === true ? node : [];
    });
  }

  /** @internal */
  get patterns(): readonly NodePattern[] {
    return [...this.#state.keys()].filter(isPattern).flatMap((pattern) => {
      return this.#liveEntries(pattern).flatMap(({ value, sender: node }) => {
        if (value.kind !== "type" || value.patternUse === undefined) return [];
        return { node, pattern, isListened: value.patternUse === "listens" };
      });
    });
  }

  /** @internal The present descriptions of a type, by node. @param nodes Default: all. */
  descriptionsOf(topic: string, nodes?: Iterable<string>): ReadonlyMap<string, TypeDescription> {
    const current = new Map<string, TypeDescription>();
    for (const { value, sender } of this.#liveEntries(topic, nodes)) {
      if (value.kind === "type") current.set(sender, value);
    }
    return current;
  }

  /** @internal The recent descriptions of a type, by node. */
  samplesOf(topic: string): ReadonlyMap<string, SampleSeries> {
    return this.#samples.update(topic, this.descriptionsOf(topic), systemClock.nowMs());
  }

  #addSamples(topic: string, nodes: ReadonlySet<string> | undefined): void {
    const current = this.descriptionsOf(topic, nodes);
    this.#samples.update(topic, current, systemClock.nowMs(), nodes);
  }

  /** @internal The schema that a node announces for a topic, also if the node has just gone. */
  schemaOf(topic: string, node: string): SchemaText | undefined {
    const entry = this.#state.source.find?.(keyOf.schema(topic), node);
    return entry && this.#schemaIn(entry.value);
  }

  /** @internal What the monotonic clock of a node shows now; undefined until it has described itself. */
  clockOf(node: string): number | undefined {
    const value = this.#nodeOf(node);
    if (value?.clockMs === undefined) return undefined;
    const nowMs = systemClock.nowMs();
    return value.clockMs + nowMs - (this.seenSinceMs(node) ?? nowMs);
  }

  /** @internal When a node described itself, by this program's monotonic clock. */
  seenSinceMs(node: string): number | undefined {
    return this.#liveEntry(keyOf.node, node)?.keptAtMs;
  }

  /**
   * Calls `listener` when a plexus joins or leaves, and when something about a type changes. Beyond 64
   * plexuses, changes are combined, and wait up to 0.5 ms for each plexus.
   */
  on(event: "change", listener: (change: NetworkChange) => unknown): Subscription {
    // The type allows no other event, but JavaScript callers are not type-checked.
    if ((event as string) !== "change") {
      throw wrongArgument("the event given to on", event, '"change"');
    }
    checkFunction('the listener given to on("change")', listener);
    const gone = new Set<string>();
    return this.#watch((key) => {
      if (key === keyOf.node) return listener({ kind: "nodes", nodes: this.nodes });
      const topic = topicOf(key);
      if (topic === undefined) return undefined;
      const type = this.type(topic);
      if (type !== undefined) gone.delete(topic);
      // A type has several keys, which are removed together. Report its removal only once.
      else if (gone.has(topic)) return undefined;
      else {
        if (gone.size === 0) queueMicrotask(() => gone.clear());
        gone.add(topic);
      }
      return listener({ kind: "type", topic, type });
    });
  }

  /**
   * @internal Like `on("change")` for types, at a cost that does not grow with the number of plexuses.
   * @param listener Gets a few nodes that together declare all that any node declares about the type.
   */
  watchDeclarations(listener: (topic: string, nodes: readonly string[]) => void): Subscription {
    const variants = new Variants(this.#state.source);
    return this.#watch(
      (key) => {
        const topic = topicOf(key);
        if (topic !== undefined) listener(topic, variants.representativesOf(topic));
      },
      (key, nodes) => {
        const topic = topicOf(key);
        if (topic !== undefined) variants.update(topic, nodes);
      },
    );
  }

  /**
   * Combines the changes of a key with many senders.
   * @param noted Gets each change at once.
   */
  #watch(changed: (key: string) => unknown, noted?: KeyWatcher): Subscription {
    const { source } = this.#state;
    const failed = (cause: unknown): void => {
      const incident = failureIncident(
        "reactant-failed",
        "a listener of the network failed",
        cause,
      );
      this.#plexus.report(incident);
    };
    const pacer = new Pacer(
      (key) => callSafely(() => changed(key), failed),
      (key) => source.countOf?.(key) ?? 0,
    );
    const subscription = source.watch((key, nodes) => {
      noted?.(key, nodes);
      return pacer.admit(key) ? changed(key) : undefined;
    });
    void subscription.ended.then(() => pacer.cancel());
    return subscription;
  }

  /** Stops observing the network. The last known state stays readable. */
  close(): void {
    this.#state.close();
    this.setCounting(false);
    this.#isClosed = true;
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
    const { value } = this.#liveEntry(keyOf.node, node) ?? {};
    return value?.kind === "node" ? value : undefined;
  }

  #liveEntry(key: string, node: string): SourceEntry<Description> | undefined {
    const entry = this.#state.source.find?.(key, node);
    return entry?.isStale ? undefined : entry;
  }

  /** Returns the schemas by node id. */
  #schemasOf(topic: string, nodes?: Iterable<string>): ReadonlyMap<string, SchemaText> {
    const schemas = new Map<string, SchemaText>();
    for (const { value, sender } of this.#liveEntries(keyOf.schema(topic), nodes)) {
      const schema = this.#schemaIn(value);
      if (schema !== undefined) schemas.set(sender, schema);
    }
    return schemas;
  }

  #schemaIn(value: Description): SchemaText | undefined {
    if (value.kind !== "schema") return undefined;
    const shown = value.notation === "" ? value.versions?.at(-1) : value;
    return shown && this.#schemas.share(shown);
  }

  #rawSendersOf(topic: string, nodes?: Iterable<string>): ReadonlySet<string> {
    const entries = this.#liveEntries(keyOf.schema(topic), nodes);
    const raw = entries.filter(({ value }) => value.kind === "schema" && value.isRaw === true);
    return new Set(raw.map(({ sender }) => sender));
  }

  #failureOf(topic: string, node: string): SchemaText | undefined {
    const entry = this.#liveEntry(keyOf.schema(topic), node);
    return entry?.value.kind === "schema" ? entry.value.failure : undefined;
  }

  /** Returns the entries of the plexuses that are still online. @param nodes Default: all. */
  #liveEntries(key: string, nodes?: Iterable<string>): LiveEntry[] {
    const { source } = this.#state;
    const entries = nodes
      ? [...nodes].flatMap((node) => source.find?.(key, node) ?? [])
      : source.all(key);
    return entries.filter((entry): entry is LiveEntry => {
      return !entry.isStale && entry.sender !== undefined;
    });
  }
}

type LiveEntry = SourceEntry<Description> & { readonly sender: string };

/** The type that a key describes. Nodes, connection problems and patterns belong to none. */
function topicOf(key: string): string | undefined {
  const [topic] = key.split(" ");
  return topic === "" || isPattern(key) ? undefined : topic;
}

function senderOf(
  node: string,
  { sentCount, perSecond, lastSentMs, receiverCount, withheldFrom, kept }: TypeDescription,
  schema: SchemaText | undefined,
): TypeSender {
  const lastSent = lastSentMs === undefined ? undefined : new Date(lastSentMs);
  return { node, sentCount, perSecond, lastSent, receiverCount, withheldFrom, schema, kept };
}

function listenerOf(
  node: string,
  description: TypeDescription,
  schema: SchemaText | undefined,
): TypeListener {
  const { reactantCount, answerTopic, deliveredCount, busyMs, waitingCount } = description;
  const { withheldFrom, kept, requestKeyField } = description;
  const reactants = { reactantCount, answerTopic, deliveredCount, busyMs, waitingCount };
  return { node, ...reactants, requestKeyField, withheldFrom, schema, kept };
}

function compare(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}

// Combines what the nodes of a type report about its kept values.

interface Reporter {
  readonly kept?: KeptDescription | false | undefined;
}

/**
 * The senders decide whether and how a type is kept. Listeners count only while no sender reports
 * that. Where nodes differ, the result has keys if any has, and only the options that all share.
 */
function keptOfType(
  senders: readonly Reporter[],
  listeners: readonly Reporter[],
): KeptDescription | undefined {
  const reporters = senders.some(({ kept }) => kept !== undefined) ? senders : listeners;
  const all = reporters.flatMap(({ kept }) => kept || []);
  if (all.length === 0) return undefined;
  return {
    hasKeys: all.some(({ hasKeys }) => hasKeys),
    keyField: common(all.map(({ keyField }) => keyField)),
    isDurable: all.every(({ isDurable }) => isDurable),
    staleAfterMs: common(all.map(({ staleAfterMs }) => staleAfterMs)),
    keyCount: all.reduce((sum, { keyCount }) => sum + keyCount, 0),
  };
}

function common<T>([first, ...others]: readonly T[]): T | undefined {
  return others.every((each) => each === first) ? first : undefined;
}

// Structural sharing, so that UI frameworks can compare descriptions by identity.

/** Returns `before` if it equals `now`, and otherwise `now`. Both are plain data, with dates. */
function reuse<T>(before: T | undefined, now: T): T {
  return before !== undefined && isEqual(before, now) ? before : now;
}

/** Like `reuse`, but also reuses each unchanged element of a list that has changed. */
function reuseEach<T>(
  before: readonly T[],
  now: readonly T[],
  idOf: (element: T) => string,
): readonly T[] {
  const byId = new Map(before.map((element) => [idOf(element), element]));
  return reuse(
    before,
    now.map((element) => reuse(byId.get(idOf(element)), element)),
  );
}

function isEqual(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (typeof one !== "object" || typeof other !== "object" || !one || !other) return false;
  if (one instanceof Date) return other instanceof Date && one.getTime() === other.getTime();
  const keys = Object.keys(one);
  return (
    keys.length === Object.keys(other).length &&
    keys.every((key) => key in other && isEqual(Reflect.get(one, key), Reflect.get(other, key)))
  );
}

/** Records whether a reader of descriptions wants counters, and notifies the plexuses. */
function setCounterDemand(services: ControlServices, reader: object, isWanted: boolean): void {
  const { router, kept, announcer } = services;
  const { counterReaders } = router;
  const wasWanted = counterReaders.size > 0;
  if (isWanted) counterReaders.add(reader);
  else counterReaders.delete(reader);
  if (wasWanted === counterReaders.size > 0 || !kept.hasReplica(networkTopic)) return;
  router.renew(networkTopic);
  announcer?.subscriptionReceived(networkTopic, false);
}
