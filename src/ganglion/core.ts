/**
 * The internals of every ganglion: its topics, its attachment to a plexus, and the subclass hooks.
 */

import type { Attachment, CloseOptions, Junction } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import { DuplicateWindowPool } from "../core/impulse-id.ts";
import {
  type DropReason,
  dropIncident,
  type Incident,
  nobodyListensIncident,
} from "../core/incident.ts";
import type { Requests } from "../core/native-requests.ts";
import { type Neuron, topicOf } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { Counters } from "../core/stats.ts";
import type { Synapse } from "../core/synapse.ts";
import type { Talk } from "../core/talk.ts";
import { checkTopic, isTopic, type TopicPattern } from "../core/topic.ts";
import { ClosedError, type PlexoError, UsageError } from "../util/errors.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { Filter } from "./filter.ts";
import { Incidents } from "./incidents.ts";
import { completeOptions, type GanglionOptions } from "./options.ts";
import { Readiness } from "./readiness.ts";
import { SynapseTable } from "./synapse-table.ts";
import { TransientTopics } from "./transient-topics.ts";

/** @typeParam S The ganglion's per-topic state. */
export abstract class GanglionCore<S extends Synapse> {
  readonly echoGuardMs: number | undefined;
  abstract readonly external: boolean;
  protected readonly sendTimeoutMs: number;
  protected readonly lingerMs: number;
  protected readonly synapses: SynapseTable<S>;
  /** Counts messages without a topic, or whose topic has no synapse. */
  protected readonly otherCounters: Counters = new Counters();
  readonly #segment: string | undefined;
  readonly #givenName: string | undefined;
  #name: string;
  /** @internal Limits the total number of message ids that the synapses remember. */
  readonly repeatWindows: DuplicateWindowPool = new DuplicateWindowPool();
  readonly #filter: Filter;
  readonly #transient: TransientTopics<S>;
  protected readonly incidents: Incidents = new Incidents(
    () => this.junction,
    () => [...this.synapses.wanted(), ...this.wantedByPeers()],
  );
  readonly #readiness = new Readiness();
  /** The plexus that contains this ganglion. */
  protected junction: Junction | undefined;
  /** True from the first call of `close`, or from the end of `drain`. */
  protected isClosing = false;

  constructor(options: GanglionOptions, name: string) {
    this.#givenName = options.name;
    this.#name = name;
    const { segment, echoGuardMs, sendTimeoutMs, lingerMs, topicsMax } = completeOptions(options);
    this.#segment = segment;
    this.echoGuardMs = echoGuardMs;
    this.sendTimeoutMs = sendTimeoutMs;
    this.lingerMs = lingerMs;
    this.#transient = new TransientTopics(topicsMax);
    this.#filter = new Filter(options);
    this.synapses = new SynapseTable(
      (topic, neuron) => this.makeSynapse(topic, neuron),
      (neuron, synapse) => this.neuronNamed(neuron, synapse),
    );
  }

  get name(): string {
    return this.#givenName ?? this.#name;
  }

  get segment(): string | undefined {
    return this.#segment;
  }

  capable(target: Neuron | string): boolean {
    return this.#filter.passes(topicOf(target, "the target given to capable"));
  }

  /**
   * For a transport that learns its full address only when it opens. A name in the options takes
   * precedence.
   */
  protected rename(name: string): void {
    this.#name = name;
  }

  // Hooks for subclasses.

  protected abstract makeSynapse(topic: string, neuron: Neuron | undefined): S;
  /** Called the first time this ganglion sees a neuron. */
  protected neuronNamed(_neuron: Neuron, _synapse: S): void {}
  /** Sends an impulse that was transmitted on this ganglion. */
  protected abstract conduct(synapse: S, impulse: Impulse, patience: Patience): Wait;
  abstract transduce(impulse: Impulse, patience?: Patience): Wait;
  /** False if receive-only: a plexus then gives it nothing to send, and waits for no receiver. */
  protected get sends(): boolean {
    return true;
  }
  /** True if `segment` identifies the single remote plexus, and is not a label from the options. */
  protected get leadsToOnePlexus(): boolean {
    return false;
  }
  /** How many receivers a topic has now; undefined if the transport cannot know. */
  protected abstract receivers(topic: string): number | undefined;
  /** How many of the receivers are passive subscribers, which `ready` ignores by default. */
  protected watchers(_topic: string): number {
    return 0;
  }
  /** The largest number of receivers that a topic can ever have. */
  protected receiversMax(_topic: string): number {
    return Number.POSITIVE_INFINITY;
  }
  /** The topics and patterns that peers subscribe to, as far as the transport knows. */
  protected wantedByPeers(): Iterable<TopicPattern> {
    return [];
  }
  /**
   * True if a message sent now would reach `receivers` receivers. Default: as many as the ganglion
   * needs to be usable, not counting passive subscribers.
   */
  protected abstract isReady(topic: string, receivers: number | undefined): boolean;
  /**
   * Resolves when all messages transmitted so far have left this process.
   * @param signal Aborts the wait, which would otherwise stay in memory until a peer connects.
   */
  protected abstract flushed(signal: AbortSignal | undefined): Promise<void>;
  /**
   * @internal Called at the start of `close`.
   * @returns A promise while work in progress still needs the ganglion to be open.
   */
  protected drain(_endsMs: number): Wait {
    return undefined;
  }
  /**
   * Sends queued messages until `endsMs` (system clock) at the latest, then closes the transport.
   */
  protected abstract shut(endsMs: number, options: CloseOptions): Promise<void>;
  /**
   * Resolves when senders know of the subscription to `target`, as far as that can be determined
   * now.
   * @param _from The enclosing plexus, if it is the caller.
   */
  protected inEffect(_target: TopicPattern, _from?: Junction): Promise<void> {
    return Promise.resolve();
  }
  /** Called when a topic or pattern gets its first local reactant, or loses its last. */
  protected interestChanged(_target: TopicPattern, _wanted: boolean): void {}
  /** Registers all matching topics, including future ones. */
  protected adaptPattern(_pattern: TopicPattern): void {}
  /** Called when this ganglion has joined or left a plexus. */
  protected junctionChanged(): void {}
  /** @internal See `Attachment.joined`. */
  protected joined(): void {}
  /** Called when the enclosing plexus has itself joined or left another plexus. */
  protected identityChanged(): void {}
  /** Called when the plexus subscribes to, or unsubscribes from, a topic or pattern. */
  protected abstract junctionWants(target: TopicPattern, wanted: boolean): void;
  /** True if a subscription matches this topic, which has no synapse yet. */
  protected wantsUnknown(topic: string): boolean {
    return this.synapses.hasPatternFor(topic);
  }
  /**
   * Called after these synapses were evicted. The next message of such a topic gets a new synapse.
   */
  protected topicsForgotten(_synapses: readonly S[]): void {}
  /** Called when cached results of `Junction.entryOf` may be stale. */
  protected entriesForgotten(): void {}
  /**
   * True if an enclosing plexus, or any part of it, subscribes to exactly this topic or pattern.
   */
  protected isNamedAround(_target: TopicPattern): boolean {
    return false;
  }
  /** Carries control messages between plexuses, if the ganglion supports them. */
  protected get plexusTalk(): Talk | undefined {
    return undefined;
  }
  /**
   * The transport's native request/reply with non-plexo clients, if any. Read once per `attach`.
   */
  protected get requests(): Requests | undefined {
    return undefined;
  }
  abstract ref(): void;
  abstract unref(): void;

  // Called by a plexus.

  attach(junction: Junction): Attachment {
    this.checkOpen();
    if (this.junction !== undefined) {
      throw new UsageError(`${this.name} already belongs to a plexus; open another ganglion`);
    }
    this.junction = junction;
    this.junctionChanged();
    return {
      want: (target) => this.junctionWants(target, true),
      unwant: (target) => this.junctionWants(target, false),
      detach: () => {
        this.junction = undefined;
        this.junctionChanged();
      },
      inEffect: (target) => this.inEffect(target, junction),
      sends: () => this.sends,
      // `ready` need not wait for a ganglion that is closing.
      isReady: (topic, receivers) => this.isClosing || this.isReady(topic, receivers),
      receivers: (topic) => this.receivers(topic),
      watchers: (topic) => this.watchers(topic),
      receiversMax: (topic) => this.receiversMax(topic),
      leadsToOnePlexus: () => this.leadsToOnePlexus,
      forgetEntries: () => this.entriesForgotten(),
      joined: () => this.joined(),
      drain: (endsMs) => this.drain(endsMs),
      identityChanged: () => this.identityChanged(),
      wantedByPeers: () => this.wantedByPeers(),
      isFiltered: !this.#filter.acceptsAll,
      talk: this.plexusTalk,
      requests: this.requests,
    };
  }

  /** @internal See `Incidents`. */
  report(incident: Incident): void {
    this.incidents.report(incident);
  }

  /** @internal Makes `untilReady` check its conditions again, for one topic or for all. */
  readinessChanged(topic?: string): void {
    this.#readiness.changed(topic);
    this.junction?.readinessChanged(topic);
  }

  // Helpers for subclasses.

  /**
   * Reports that a topic that this program sends, or is about to send, has no subscriber. Wait a
   * few seconds before calling this, because peers may still be starting.
   */
  protected tellNobodyListens(topic: string): void {
    if (this.isClosing) return;
    const incident = nobodyListensIncident(topic, this.wantedByPeers(), this.watchers(topic));
    this.report({ topic, ganglion: this.name, ...incident });
  }

  /**
   * Resolves when `condition` holds. Each `readinessChanged` checks it again.
   * @param topic The only topic whose changes matter to `condition`; undefined if all do.
   */
  protected untilReady(
    condition: () => boolean,
    signal?: AbortSignal,
    topic?: string,
  ): Promise<void> {
    return this.#readiness.wait(condition, signal, topic);
  }

  /** The synapse of a neuron, if the neuron has cached it; see `Neuron.synapseIn`. */
  protected synapseOf(neuron: object): S | undefined {
    // "as": `makeSynapse` creates all synapses here. `instanceof` would double the cost of this
    // call.
    return (neuron as Partial<Neuron> | undefined)?.synapseIn?.(this) as S | undefined;
  }

  /**
   * Returns the synapse of a topic, and creates it on first use.
   * @throws {UsageError} if the topic is malformed or the filters exclude it.
   * @throws {ClosedError}
   */
  protected obtainSynapse(topic: string, neuron: Neuron | undefined): S {
    if (this.isClosing) throw this.closedError();
    const known = this.synapses.find(topic);
    if (known !== undefined && (neuron === undefined || neuron === known.neuron)) return known;
    if (neuron === undefined) checkTopic(topic);
    this.checkCapable(topic);
    return this.synapses.obtain(topic, neuron);
  }

  /** The synapse for an incoming message's topic, or the reason to drop the message. */
  protected synapseForArrival(topic: string): S | DropReason {
    const known = this.synapses.find(topic);
    if (known !== undefined) return known;
    if (!isTopic(topic)) return "malformed";
    if (!this.wantsUnknown(topic) || !this.capable(topic)) return "unclaimed";
    if (!this.#makeRoom() && !this.isNamedAround(topic)) return "topic-limit";
    return this.obtainPassing(topic, undefined);
  }

  /**
   * Returns the synapse of a transient topic: one that only messages name, so it can be evicted.
   */
  protected obtainPassing(topic: string, neuron: Neuron | undefined): S {
    const synapse = this.synapses.obtain(topic, neuron);
    if (synapse.neuron === undefined && this.#makeRoom()) this.#transient.add(synapse);
    return synapse;
  }

  /** @internal False if the topic is unknown, or known only from messages. */
  protected hasNamed(topic: string): boolean {
    const synapse = this.synapses.find(topic);
    if (synapse === undefined) return false;
    return !this.#transient.has(synapse) || this.synapses.isNamed(synapse);
  }

  /** Exempts a topic from eviction, because the application has named it. */
  protected keepTopic(synapse: S): void {
    this.#transient.keep(synapse);
  }

  /**
   * Evicts the least active topics if there are too many. Returns false if there is still no room.
   */
  #makeRoom(): boolean {
    if (!this.#transient.isFull) return true;
    const evicted = this.#transient.evictLeastActive((synapse) => this.synapses.isNamed(synapse));
    for (const synapse of evicted) {
      this.synapses.forget(synapse);
      this.otherCounters.addCounts(synapse.snapshot());
    }
    if (evicted.length > 0) this.topicsForgotten(evicted);
    return !this.#transient.isFull;
  }

  /** Counts and reports a message that has no synapse. */
  protected droppedElsewhere(
    reason: DropReason,
    topic: string | undefined,
    cause?: PlexoError,
  ): void {
    this.otherCounters.countDropped(reason, 1);
    // The spread comes last, as in `Synapse`, because that is faster.
    const incident = { ganglion: this.name, ...dropIncident(reason, 1, cause) };
    this.report(topic === undefined ? incident : { topic, ...incident });
  }

  protected checkCapable(topic: string): void {
    if (this.capable(topic)) return;
    throw new UsageError(`${this.name} does not carry ${topic}: its filters exclude it`, {
      details: { ganglion: this.name, topic },
    });
  }

  /** @throws {ClosedError} after `close()`. */
  protected checkOpen(): void {
    if (this.isClosing) throw this.closedError();
  }

  protected closedError(): ClosedError {
    return new ClosedError(`${this.name} is closed`, { details: { ganglion: this.name } });
  }
}
