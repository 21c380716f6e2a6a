/** What all ganglia have inside: their topics, their place in a plexus, and what each kind adds. */

import { ClosedError, type PlexoError, UsageError } from "../errors.ts";
import { RepeatWindowPool } from "../identity.ts";
import type { Impulse } from "../impulse.ts";
import {
  type DropReason,
  dropIncident,
  type Incident,
  nobodyListensIncident,
} from "../incident.ts";
import { type Neuron, topicOf } from "../neuron.ts";
import type { Patience } from "../queue.ts";
import { Counters } from "../stats.ts";
import type { Synapse } from "../synapse.ts";
import { checkTopic, isTopic, type TopicPattern } from "../topic.ts";
import type { Wait } from "../waiting/wait.ts";
import { Filter } from "./filter.ts";
import type { Attachment, CloseOptions, Junction } from "./ganglion.ts";
import { Incidents } from "./incidents.ts";
import { completeOptions, type GanglionOptions } from "./options.ts";
import { PassingTopics } from "./passing-topics.ts";
import { Readiness } from "./readiness.ts";
import type { Requests } from "./requests.ts";
import { SynapseTable } from "./synapse-table.ts";
import type { Talk } from "./talk.ts";

/** @typeParam S What the ganglion keeps for each topic. */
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
  /** @internal Limits the ids that all its synapses together remember. */
  readonly repeatWindows: RepeatWindowPool = new RepeatWindowPool();
  readonly #filter: Filter;
  readonly #passing: PassingTopics<S>;
  protected readonly incidents: Incidents = new Incidents(
    () => this.junction,
    () => [...this.synapses.wanted(), ...this.wantedByPeers()],
  );
  readonly #readiness = new Readiness();
  /** The plexus that it is joined to. */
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
    this.#passing = new PassingTopics(topicsMax);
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
   * For a transport that learns its full address only once it is open. A name from the options stays.
   */
  protected rename(name: string): void {
    this.#name = name;
  }

  // What a kind of ganglion adds.

  protected abstract makeSynapse(topic: string, neuron: Neuron | undefined): S;
  /** Called with each neuron that is met here for the first time. */
  protected neuronNamed(_neuron: Neuron, _synapse: S): void {}
  /** Passes on an impulse that was transmitted here. */
  protected abstract conduct(synapse: S, impulse: Impulse, patience: Patience): Wait;
  abstract transduce(impulse: Impulse, patience?: Patience): Wait;
  /** False if it can only receive: a plexus gives it nothing to send, and waits for no receiver. */
  protected get sends(): boolean {
    return true;
  }
  /**
   * True if `segment` is not a label from the options, but identifies the one plexus that it connects
   * to.
   */
  protected get leadsToOnePlexus(): boolean {
    return false;
  }
  /** How many receivers a topic has now; undefined if the transport cannot know. */
  protected abstract receivers(topic: string): number | undefined;
  /** How many of the receivers only watch, so that nobody need wait for them. */
  protected watchers(_topic: string): number {
    return 0;
  }
  /** The largest number of receivers that a topic can ever have. */
  protected receiversMax(_topic: string): number {
    return Number.POSITIVE_INFINITY;
  }
  /** The topics and patterns that others react to, as far as the transport knows them. */
  protected wantedByPeers(): Iterable<TopicPattern> {
    return [];
  }
  /**
   * True if a message sent now would reach `receivers`, or without a number as many as make it
   * usable, not counting watchers.
   */
  protected abstract isReady(topic: string, receivers: number | undefined): boolean;
  /**
   * Resolves when everything that was transmitted before has left this process.
   * @param signal Ends the wait, which would otherwise stay in memory until a peer comes.
   */
  protected abstract flushed(signal: AbortSignal | undefined): Promise<void>;
  /**
   * @internal Called at the start of `close`.
   * @returns A promise while work that has begun still needs the ganglion to be open.
   */
  protected drain(_endsMs: number): Wait {
    return undefined;
  }
  /** Sends what is queued until `endsMs` on the system clock at most, and closes the transport. */
  protected abstract shut(endsMs: number, options: CloseOptions): Promise<void>;
  /**
   * Resolves when senders know that `target` is wanted here, as far as that can be found out now.
   * @param _from The plexus around it, if that asks.
   */
  protected inEffect(_target: TopicPattern, _from?: Junction): Promise<void> {
    return Promise.resolve();
  }
  /** Called when a topic or pattern gets its first reactant here, or loses its last. */
  protected interestChanged(_target: TopicPattern, _wanted: boolean): void {}
  /** Makes all topics that match known, future ones included. */
  protected adaptPattern(_pattern: TopicPattern): void {}
  /** Called when it was joined to a plexus, or let go by one. */
  protected junctionChanged(): void {}
  /** Called when the plexus around it was itself joined to another one, or let go by it. */
  protected identityChanged(): void {}
  /** Called when the plexus starts or stops wanting a topic, or all topics that match a pattern. */
  protected abstract junctionWants(target: TopicPattern, wanted: boolean): void;
  /** True if a pattern wants this topic, which is not known here yet. */
  protected wantsUnknown(topic: string): boolean {
    return this.synapses.hasPatternFor(topic);
  }
  /** Called when these were forgotten; a further message of their topics gets a new synapse. */
  protected topicsForgotten(_synapses: readonly S[]): void {}
  /** Called when results of `Junction.entryOf` may be out of date. */
  protected entriesForgotten(): void {}
  /** True if a plexus around it, or anybody inside it, wants exactly this topic or pattern. */
  protected isNamedAround(_target: TopicPattern): boolean {
    return false;
  }
  /** Carries what plexuses say to each other, if the transport can. */
  protected get plexusTalk(): Talk | undefined {
    return undefined;
  }
  /**
   * Questions and answers of programs without plexo, if the transport has them. Read once for a
   * plexus.
   */
  protected get requests(): Requests | undefined {
    return undefined;
  }
  abstract ref(): void;
  abstract unref(): void;

  // For a plexus.

  attach(junction: Junction): Attachment {
    this.checkOpen();
    if (this.junction !== undefined) {
      throw new UsageError(`${this.name} is joined to a plexus already; open another one`);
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
      // Nobody needs to wait for a ganglion that is closing.
      isReady: (topic, receivers) => this.isClosing || this.isReady(topic, receivers),
      receivers: (topic) => this.receivers(topic),
      watchers: (topic) => this.watchers(topic),
      receiversMax: (topic) => this.receiversMax(topic),
      leadsToOnePlexus: () => this.leadsToOnePlexus,
      forgetEntries: () => this.entriesForgotten(),
      identityChanged: () => this.identityChanged(),
      wantedByPeers: () => this.wantedByPeers(),
      isFiltered: !this.#filter.isOpen,
      talk: this.plexusTalk,
      requests: this.requests,
    };
  }

  /** @internal See `Incidents`. */
  report(incident: Incident): void {
    this.incidents.report(incident);
  }

  /** @internal Something that `untilReady` waits for has changed, for one topic or for all. */
  readinessChanged(topic?: string): void {
    this.#readiness.changed(topic);
    this.junction?.readinessChanged(topic);
  }

  // For the kinds of ganglia.

  /**
   * Reports that nobody reacts to the topic, which somebody here sends or is about to send. Call it some
   * seconds after that has begun, since others may still be starting.
   */
  protected tellNobodyListens(topic: string): void {
    if (this.isClosing) return;
    const incident = nobodyListensIncident(topic, this.wantedByPeers(), this.watchers(topic));
    this.report({ topic, ganglion: this.name, ...incident });
  }

  /**
   * Resolves when `condition` holds, which is checked again at each `readinessChanged`.
   * @param topic The only topic whose changes matter to `condition`; undefined if all do.
   */
  protected untilReady(
    condition: () => boolean,
    signal?: AbortSignal,
    topic?: string,
  ): Promise<void> {
    return this.#readiness.wait(condition, signal, topic);
  }

  /** The synapse of a neuron, if the neuron remembers it; see `Neuron.synapseIn`. */
  protected synapseOf(neuron: object): S | undefined {
    // "as": all synapses here come from `makeSynapse`. `instanceof` would take as long as the rest.
    return (neuron as Partial<Neuron> | undefined)?.synapseIn?.(this) as S | undefined;
  }

  /**
   * The synapse of a topic, made at first use.
   * @throws {UsageError} if the topic is malformed or the filters refuse it. @throws {ClosedError}
   */
  protected obtainSynapse(topic: string, neuron: Neuron | undefined): S {
    if (this.isClosing) throw this.closedError();
    const known = this.synapses.find(topic);
    if (known !== undefined && (neuron === undefined || neuron === known.neuron)) return known;
    if (neuron === undefined) checkTopic(topic);
    this.checkCapable(topic);
    return this.synapses.obtain(topic, neuron);
  }

  /** The synapse for a topic that has arrived, or the reason to drop the message. */
  protected synapseForArrival(topic: string): S | DropReason {
    const known = this.synapses.find(topic);
    if (known !== undefined) return known;
    if (!isTopic(topic)) return "malformed";
    if (!this.wantsUnknown(topic) || !this.capable(topic)) return "unclaimed";
    if (!this.#makeRoom() && !this.isNamedAround(topic)) return "topic-limit";
    return this.obtainPassing(topic, undefined);
  }

  /** The synapse of a topic that is known here only by its messages, so that it may be forgotten again. */
  protected obtainPassing(topic: string, neuron: Neuron | undefined): S {
    const synapse = this.synapses.obtain(topic, neuron);
    if (synapse.neuron === undefined && this.#makeRoom()) this.#passing.add(synapse);
    return synapse;
  }

  /** The application has named the topic: it is not forgotten. */
  protected keepTopic(synapse: S): void {
    this.#passing.keep(synapse);
  }

  /** Forgets the quietest topics if there are too many. False if none can be forgotten. */
  #makeRoom(): boolean {
    if (!this.#passing.isFull) return true;
    const quietest = this.#passing.takeQuietest((synapse) => this.synapses.isNamed(synapse));
    for (const synapse of quietest) {
      this.synapses.forget(synapse);
      this.otherCounters.addCounts(synapse.snapshot());
    }
    if (quietest.length > 0) this.topicsForgotten(quietest);
    return !this.#passing.isFull;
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
