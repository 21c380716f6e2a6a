/** The kept values that all readers of a server share. They outlive their readers, so that a reload shows offline devices. */
import { setTimeout as sleep } from "node:timers/promises";
import { keyInField, Neuron, type NeuronOptions } from "../../core/neuron.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { type SourceEntry, State, type StateReadiness } from "../../core/state.ts";
import { rawNeuron } from "../../inspect/monitor/raw-neuron.ts";
import { gangliaOf } from "../../plexus/kept/server-stores.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { SubscribingPlexus } from "../../plexus/subscribing-plexus.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import { Shared } from "./shared.ts";
import { sharedDecoderOf } from "./shared-decoding.ts";
import { type ReaderType, Verdicts } from "./verdicts.ts";

/** True for a single value; otherwise the key field, or `computedKeys`. */
export type Keep = true | string;

/** Called for each sender of a key that has several, in the topics that clients use. */
type ContestListener = (topic: string, sender: string) => void;

/** A reader with another `keep` gets another replica, so that its mistake affects no other reader. */
const keepsMax = 8;
/** By then, programs have reconnected, and a WebSocket server has stopped waiting for its earlier clients. */
const resyncDelayMsMin = 6_500;
const resyncDelayMsMax = 60_000;

const tables = new WeakMap<Plexus, Replicas>();

export class Replicas {
  readonly #plexus: Plexus;
  /** The gateways and client servers that use the table. */
  readonly #entrances = new Map<object, ContestListener | undefined>();
  /** The first holds the first replica of every topic, and so on. They are nested, to leave the program's states alone. */
  readonly #holders = new Map<number, Plexus>();
  readonly #byTopic = new Map<string, Replica[]>();
  /** The topics that the server or a program declares as kept, and not only a reader. */
  readonly #keptTopics = new Set<string>();
  readonly #declaredVerdicts = new Map<string, Promise<Verdicts>>();

  /** The table of a plexus. It exists until its last entrance has called `leave`. */
  static join(plexus: Plexus, entrance: object, contested?: ContestListener): Replicas {
    const table = tables.get(plexus) ?? new Replicas(plexus);
    tables.set(plexus, table);
    table.#entrances.set(entrance, contested);
    return table;
  }

  private constructor(plexus: Plexus) {
    this.#plexus = plexus;
  }

  /**
   * Undefined if clients use too many other keys for the topic. They never displace its first replica.
   * @param isReserved True if the replica for this `keep` always has room, and stays.
   */
  forClient(topic: string, keep: Keep, isReserved: boolean): Replica | undefined {
    const replicas = this.#replicasOf(topic);
    const isFirst = !replicas.some(({ hasClients }) => hasClients);
    let replica = replicas.find((each) => each.suits(keep));
    if (replica === undefined) {
      const index = isReserved ? replicas.length : freeIndexIn(replicas);
      if (index === undefined) return undefined;
      replica = this.#create(topic, keep, index);
    }
    replica.isPinned ||= isReserved || isFirst;
    if (!replica.hasClients) {
      replica.hasClients = true;
      replica.seekCompleteness();
      replica.watchSharedKeys((sender) => {
        for (const contested of this.#entrances.values()) contested?.(topic, sender);
      });
    }
    return replica;
  }

  /**
   * A gateway's `keep` follows the programs of the network.
   * @param last The gateway's replica so far. It stays if possible, because only it has the values of senders that have gone.
   */
  forGateway(topic: string, keep: Keep, last: Replica | undefined): Replica {
    this.confirmKept(topic);
    if (last?.hasKeys) {
      if (!last.hasClients && last.gatewayCount === 1) last.keep = keep;
      if (keep === last.keep || keep === computedKeys) return last;
    }
    const replicas = this.#replicasOf(topic);
    const replica =
      replicas.find((each) => each.suits(keep)) ??
      this.#create(topic, keep, freeIndexIn(replicas) ?? replicas.length);
    replica.gatewayCount += 1;
    if (last !== undefined) last.gatewayCount -= 1;
    return replica;
  }

  /** From now on, the replicas of a topic also take a plain client's message that asks for a reply. */
  confirmKept(topic: string): void {
    this.#keptTopics.add(topic);
  }

  /** The verdicts for a type that the server declares. */
  declaredVerdictsOf({ name: topic, codec, mismatch }: Neuron): Promise<Verdicts> {
    const { schema, id: schemaId } = identityOf(codec);
    const type = { topic, schema, schemaId, mismatch };
    return obtain(this.#declaredVerdicts, idOf(type), () => Verdicts.load(this.#plexus, type));
  }

  /** The verdicts for a client's type. They are those of the declared type, if it is the same. */
  verdictsOf(type: ReaderType, declared: Neuron | undefined): Promise<Verdicts> {
    const isDeclared =
      declared !== undefined &&
      identityOf(declared.codec).id === type.schemaId &&
      declared.mismatch === type.mismatch;
    return isDeclared ? this.declaredVerdictsOf(declared) : Verdicts.load(this.#plexus, type);
  }

  async leave(entrance: object): Promise<void> {
    if (!this.#entrances.delete(entrance) || this.#entrances.size > 0) return;
    tables.delete(this.#plexus);
    for (const replica of [...this.#byTopic.values()].flat()) replica.close();
    await Promise.all(Array.from(this.#holders.values(), (holder) => holder.close()));
  }

  #replicasOf(topic: string): Replica[] {
    return obtain(this.#byTopic, topic, () => []);
  }

  #create(topic: string, keep: Keep, index: number): Replica {
    const replicas = this.#replicasOf(topic);
    replicas[index]?.close();
    const holder = obtain(this.#holders, index, () => {
      const created = new SubscribingPlexus("server");
      this.#plexus.infuse(created);
      return created;
    });
    holder.internals.obtainSynapse(topic).isKeptByProgram = () => this.#keptTopics.has(topic);
    const replica = new Replica(holder, topic, keep);
    replicas[index] = replica;
    return replica;
  }
}

function idOf({ topic, schemaId, mismatch }: ReaderType): string {
  return `${topic} ${schemaId} ${mismatch}`;
}

function freeIndexIn(replicas: readonly Replica[]): number | undefined {
  if (replicas.length < keepsMax) return replicas.length;
  const index = replicas.findLastIndex(
    ({ timeouts, gatewayCount, isPinned }) => timeouts.size + gatewayCount === 0 && !isPinned,
  );
  return index < 0 ? undefined : index;
}

export class Replica {
  readonly hasKeys: boolean;
  /** Gives the key of a value that comes without one, such as that of a non-plexo client. */
  keep: Keep;
  /** The different `staleAfterMs` of its clients' open feeds, including undefined. */
  readonly timeouts: Shared<number | undefined> = new Shared();
  /** Reads the key of a value that comes without one, in a format other than plain text. */
  keyOfPayload: ((payload: Uint8Array) => string) | undefined;
  gatewayCount = 0;
  /** True once a client has used it. Its `keep` is then fixed. */
  hasClients = false;
  isPinned = false;
  /** Replaces the readiness of its states, once a later sync has found them complete. */
  lateReadiness: StateReadiness | undefined;
  /** True once a later sync has found all that it can, even if a broker cannot list its peers. */
  isCaughtUp = false;
  /** Each is called once, when `isCaughtUp` is set. */
  readonly catchUpListeners: Set<() => void> = new Set();
  readonly #holder: Plexus;
  readonly #raw: Neuron<Uint8Array>;
  /** Not marked as raw, because the limit of a raw state cannot override a sender's. */
  #overriding: Neuron<Uint8Array> | undefined;
  #state: State<Uint8Array> | undefined;
  #isSeeking = false;

  constructor(holder: Plexus, topic: string, keep: Keep) {
    this.hasKeys = keep !== true;
    this.keep = keep;
    this.#holder = holder;
    this.#raw = rawNeuron(topic, this.#keyOptions(topic), (bytes) => new Uint8Array(bytes));
    this.#state = this.openWithin(undefined);
    this.seekCompleteness();
  }

  /** A state is ready only once, which may be while a server or a publisher is still starting. */
  seekCompleteness(): void {
    if (this.#isSeeking || this.lateReadiness !== undefined) return;
    this.#isSeeking = true;
    const end = (): void => {
      this.#isSeeking = false;
    };
    // Only closing rejects.
    this.#resyncUntilComplete().then(end, end);
  }

  suits(keep: Keep): boolean {
    return this.keep === keep && this.hasKeys === (keep !== true);
  }

  /** The key under which it keeps a message; undefined if it finds none. */
  keyOf(payload: Uint8Array, sentKey: string | undefined): string | undefined {
    try {
      return this.#raw.keyOfReceived(payload, sentKey);
    } catch {
      return undefined;
    }
  }

  /** The value of each sender. */
  entriesOf(key: string): readonly SourceEntry<Uint8Array>[] {
    return this.#state?.source.all(key) ?? [];
  }

  watchSharedKeys(found: (sender: string) => void): void {
    const source = this.#state?.source;
    source?.watch((key) => {
      const all = source.all(key);
      if (all.length > 1) for (const { sender = "" } of all) found(sender);
    });
  }

  /** Opens a state whose limit overrides those of the senders. */
  open(staleAfterMs: number | undefined): State<Uint8Array> {
    const { name, typeName, namespace, codec } = this.#raw;
    const { isRaw: _isRaw, ...plain } = codec;
    this.#overriding ??= new Neuron(typeName, namespace, plain, this.#keyOptions(name));
    return this.#stateOf(this.#overriding, staleAfterMs);
  }

  /** Opens a state in which a sender's shorter limit still applies. It can be asked for any key. */
  openWithin(staleAfterMs: number | undefined): State<Uint8Array> {
    const { source } = this.#stateOf(this.#raw, staleAfterMs);
    return new State({ name: this.#raw.name, hasKeys: true }, source);
  }

  close(): void {
    this.#state?.close();
    this.#state = undefined;
  }

  #stateOf(neuron: Neuron<Uint8Array>, staleAfterMs: number | undefined): State<Uint8Array> {
    // The holder may know the topic with another `keep`.
    this.#holder.internals.obtainSynapse(neuron.name).kept = neuron;
    return this.#holder.state(neuron, { staleAfterMs });
  }

  #keyOptions(topic: string): NeuronOptions<Uint8Array> {
    const keyOf = (payload: Uint8Array): string => {
      const { keep } = this;
      if (keep === true) return "";
      const decoder = keep === computedKeys ? undefined : sharedDecoderOf(topic);
      if (decoder !== undefined) return keyInField(decoder.toValue(payload), keep, topic);
      if (this.keyOfPayload !== undefined) return this.keyOfPayload(payload);
      throw new UsageError(`a value of ${topic} has no key; name its field, as in keep: "tank"`);
    };
    return { keep: !this.hasKeys || keyOf, usesSentKeys: true };
  }

  async #resyncUntilComplete(): Promise<void> {
    if ((await this.#state?.ready)?.isComplete) return;
    let delayMs = resyncDelayMsMin;
    do {
      const wasConnected = this.#isConnected;
      const readiness = await this.#resyncAfter(delayMs);
      if (readiness === undefined) return;
      const couldReachAll = wasConnected && this.#isConnected;
      if (readiness.isComplete || (couldReachAll && readiness.missingCount === 0)) this.#catchUp();
      else if (couldReachAll) delayMs = Math.min(2 * delayMs, resyncDelayMsMax);
    } while (!this.isCaughtUp);
    if (this.lateReadiness === undefined) await this.#resyncAfter(resyncDelayMsMax);
  }

  /** @returns Undefined if it has closed. */
  async #resyncAfter(delayMs: number): Promise<StateReadiness | undefined> {
    await sleep(delayMs, undefined, { ref: false });
    if (this.#state === undefined) return undefined;
    const readiness = await this.#holder.internals.control.services?.kept.resync(this.#raw.name);
    if (readiness?.isComplete) this.lateReadiness = readiness;
    return readiness;
  }

  /** False while the server cannot reach one of its brokers. */
  get #isConnected(): boolean {
    const ganglia = gangliaOf(this.#holder.internals.host, this.#raw.name);
    return !ganglia.some(({ control }) => control?.isDisconnected);
  }

  #catchUp(): void {
    this.isCaughtUp = true;
    for (const listener of this.catchUpListeners) listener();
    this.catchUpListeners.clear();
  }
}
