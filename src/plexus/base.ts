/**
 * The features of a plexus apart from routing: trace and time stamps, kept values, request/reply
 * and the network description. This class delegates most of the work to lazily loaded code.
 */

import type { Ganglion, ReadyOptions } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import { Origin } from "../core/impulse-id.ts";
import { failureIncident } from "../core/incident.ts";
import type { LocalSender } from "../core/local-sender.ts";
import { type Neuron, topicOf } from "../core/neuron.ts";
import type { Answer, Answerer, AnswerOptions, AskOptions, Question } from "../core/question.ts";
import type { Reactant, ReactOptions } from "../core/reactant.ts";
import { Receptor } from "../core/receptor.ts";
import { checkedKey, State } from "../core/state.ts";
import type { RequestStats } from "../core/stats.ts";
import type { Subscription } from "../core/subscription.ts";
import type { Talk } from "../core/talk.ts";
import { GanglionBase } from "../ganglion/base.ts";
import type { KeptLimits } from "../protocol/kept/topic-cache.ts";
import type { Watching } from "../protocol/zmtp/metadata.ts";
import { checkChoice } from "../util/checks/choice.ts";
import { stoppable } from "../util/waiting/stoppable-generator.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";
import { ControlLoader } from "./control/loader.ts";
import { networkTopic } from "./control/reserved-topics.ts";
import type * as controlCode from "./control-services.ts";
import type { PlexusHost } from "./host.ts";
import { checkKept, checkStore, differentKeepError } from "./kept/checks.ts";
import { LastValueCache } from "./kept/last-value-cache.ts";
import { completeKeptOptions } from "./kept/options.ts";
import { OutOfOrderFilter } from "./kept/out-of-order-filter.ts";
import { PendingSource } from "./kept/pending-source.ts";
import type { Replay } from "./kept/replay.ts";
import type { OpenStore, Store } from "./kept/store.ts";
import { LoadingStates } from "./loading-states.ts";
import { localSenderOf, type SendingPlexus } from "./local-sender.ts";
import { ActivitySampler } from "./network/activity-sampler.ts";
import type { NodeSources, PendingReady, WantedPattern } from "./network/node-info.ts";
import { TroubleLog } from "./network/trouble-log.ts";
import { type PlexusBaseOptions, type Visibility, visibilities, watchModes } from "./options.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";
import { programName } from "./program-name.ts";
import { RequestLoader } from "./requests/loader.ts";
import { Stamper, type StamperOptions } from "./stamper.ts";

/** @internal */
export interface PlexusInternals {
  readonly host: PlexusHost;
  readonly control: ControlLoader<typeof controlCode, controlCode.ControlServices>;
  readonly cache: () => LastValueCache;
  readonly synapses: {
    values(): Iterable<PlexusSynapse>;
    find(topic: string): PlexusSynapse | undefined;
  };
  /** See `LastValueCache.forget`. */
  readonly forgetKept: (topic: string, key: string) => void;
}

export abstract class PlexusBase extends GanglionBase<PlexusSynapse> {
  /** @internal The sender id of the messages that are transmitted on this plexus. */
  protected readonly impulseOrigin: Origin = new Origin();
  readonly #keptLimits: KeptLimits;
  readonly #visibility: Visibility;
  readonly #watches: Watching | undefined;
  readonly #troubles = new TroubleLog((topic) => {
    return this.synapses.find(topic)?.neuron?.codec.isSecret === true;
  });
  /** @internal */
  protected readonly activity: ActivitySampler = new ActivitySampler({
    synapses: () => this.synapses.values(),
    requests: () => this.requestStats,
    hasHandler: (topic) => this.answerTopicOf(topic) !== undefined,
    sampled: () => this.#recountTroubles(),
  });
  /** The pending calls of `ready`. */
  readonly #pendingReady = new Set<PendingReady>();
  /** Created with the first kept message, or when the control code is loaded. */
  #cache: LastValueCache | undefined;
  readonly #loadingStates = new LoadingStates();
  readonly #host: PlexusHost;
  readonly #control: ControlLoader<typeof controlCode, controlCode.ControlServices>;
  readonly #requests: RequestLoader;
  #stamper: Stamper | undefined;
  /** @internal True if `drain` has used some of the time to close. */
  protected hasDrained = false;

  constructor(options: PlexusBaseOptions) {
    super(options, "plexus");
    this.#keptLimits = completeKeptOptions(options.kept);
    this.#visibility = checkChoice("visibility", options.visibility ?? "full", visibilities);
    this.#watches = options.watches && checkChoice("watches", options.watches, watchModes);
    this.#host = this.#createHost(options.name);
    this.#control = new ControlLoader(
      this.#host,
      () => import("./control-services.ts"),
      (code) => new code.ControlServices(this.#host, this.#obtainCache(), this.#nodeSources),
    );
    this.#requests = new RequestLoader(this.#host, () => this.#control.load());
    this.incidents.observer = (incident) => this.#troubles.add(incident);
    if (options.traceContext !== undefined || options.timestamps) this.#enableStamping(options);
  }

  /** @internal The `watches` option that its ganglia announce to their peers. */
  get watches(): Watching | undefined {
    return this.junction === undefined ? this.#watches : this.junction.watches;
  }

  protected abstract get allJoints(): readonly AttachedGanglion[];
  /**
   * True if the plexus subscribes to a pattern, and so forwards matching topics when they arrive.
   */
  protected abstract get hasPatterns(): boolean;
  /** @internal */
  protected abstract get wantedPatterns(): readonly WantedPattern[];

  override async ready(target: Neuron | string, options?: ReadyOptions): Promise<void> {
    const topic = topicOf(target, "the target given to ready");
    const wait = { topic, receiverCount: options?.receivers ?? 1 };
    this.#pendingReady.add(wait);
    try {
      await super.ready(target, options);
    } finally {
      this.#pendingReady.delete(wait);
    }
  }

  #enableStamping(options: StamperOptions): void {
    this.#stamper = new Stamper(options, (cause) => {
      const what = "traceContext failed, so a message was sent without its trace";
      const incident = failureIncident("transmit-failed", what, cause);
      this.report({ ganglion: this.name, ...incident });
    });
    this.#wrapConduct();
  }

  /**
   * Wraps `conduct` on this instance to stamp and keep messages. A plexus that uses neither feature
   * then needs no check on its hot path.
   */
  #wrapConduct(): void {
    if (Object.hasOwn(this, "conduct")) return;
    const conduct = this.conduct.bind(this);
    this.conduct = (synapse, impulse, patience) => {
      // Requests and replies were already stamped, before they waited for a responder.
      if (impulse.label === undefined) this.#stamper?.stamp(impulse);
      if (synapse.kept === undefined) return conduct(synapse, impulse, patience);
      // A value that the only transport must not send would stay, and leave after the next login.
      const { ganglia } = synapse.routes;
      const refusal =
        ganglia.length === 1 ? ganglia[0]?.control?.refusalOf?.(synapse.topic) : undefined;
      if (refusal !== undefined) throw refusal;
      const stored = this.keepImpulse(synapse, impulse);
      // The message leaves now. Only the caller waits, for the store and the local states.
      return joinWaits(
        joinWaits(conduct(synapse, impulse, patience), stored),
        this.#loadingStates.wait,
      );
    };
  }

  // Kept values.

  /**
   * Subscribes to the last values of a neuron with `keep`, like retained messages. The state has
   * the values of all senders, including those sent before this program started, and stays up to
   * date until it is closed.
   * @throws {UsageError} if the neuron has no `keep`. @throws {ClosedError}
   */
  state<T>(neuron: Neuron<T>): State<T> {
    this.#keptSynapse("state", neuron);
    const pending = this.#loadingStates.sourceOf(neuron, this.#host, this.#control);
    return new State<T>(neuron, new PendingSource(pending, this.#obtainCache().viewOf(neuron)));
  }

  /**
   * Removes a kept value (retained message) that this plexus has sent, and notifies all subscribers
   * to the state. It is also deleted from the stores; `flush` and `close` wait for that.
   * @param key Omit it for a neuron with `keep: true`, which has only one value.
   * @returns False if this plexus kept no such value.
   * @throws {UsageError} if the neuron has no `keep`, or if the key is missing. @throws {ClosedError}
   */
  withdraw(neuron: Neuron, key?: string): boolean {
    const synapse = this.#keptSynapse("withdraw", neuron);
    const given = checkedKey("withdraw", neuron, key);
    return this.#obtainCache().withdraw(synapse, neuron, given);
  }

  /**
   * Marks a kept value that this plexus has sent as stale, until it sends the key again. A gateway
   * calls this when one of its devices goes offline.
   * @param key Omit it for a neuron with `keep: true`, which has only one value.
   * @returns False if this plexus keeps no such value.
   * @throws {UsageError} if the neuron has no `keep`, or if the key is missing. @throws {ClosedError}
   */
  markStale(neuron: Neuron, key?: string): boolean {
    const synapse = this.#keptSynapse("markStale", neuron);
    return this.#obtainCache().markStale(synapse, checkedKey("markStale", neuron, key));
  }

  /** @internal Restores the values of a store. @throws {StoreError | UsageError} */
  protected openStore(store: Store): void {
    this.#obtainCache().open(checkStore(store), (topic) => this.obtainSynapse(topic, undefined));
  }

  /** @internal Undefined if the plexus has no `store`. */
  protected get localStore(): OpenStore | undefined {
    return this.#cache?.store;
  }

  /** @internal See `LastValueCache.confirmWithdrawals`. */
  protected confirmWithdrawals(settled: Promise<void>): Promise<void> {
    return this.#cache?.confirmWithdrawals(settled) ?? settled;
  }

  protected override reactKept<T>(
    neuron: Neuron<T>,
    reactant: Reactant<T>,
    options: ReactOptions,
  ): Subscription {
    this.#keptSynapse("react with the option kept", neuron);
    const newest = new OutOfOrderFilter(neuron);
    const call: Reactant<T> = (value, impulse) => {
      return newest.admits(value, impulse) ? reactant(value, impulse) : undefined;
    };
    const receptor = new Receptor(neuron, call, options);
    const subscription = this.addReceptor(neuron, receptor, options.signal);
    void this.#control.whenLoaded(({ kept }) => kept.replay(neuron, receptor, subscription));
    return subscription;
  }

  protected override neuronNamed(neuron: Neuron, synapse: PlexusSynapse): void {
    if (!neuron.isKept) return;
    const knowsMore = neuron.isDurable || (synapse.kept?.usesSentKeys && !neuron.usesSentKeys);
    if (knowsMore && synapse.kept?.hasKeys === neuron.hasKeys) synapse.kept = neuron;
    synapse.kept ??= neuron;
    this.#wrapConduct();
    this.localStore?.check(neuron);
  }

  /**
   * @throws {UsageError} if the neuron has no `keep`, or its topic already has another kind of
   *   `keep` here.
   * @throws {ClosedError}
   */
  #keptSynapse(call: string, neuron: Neuron): PlexusSynapse {
    checkKept(call, neuron);
    const synapse = this.obtainSynapse(neuron.name, neuron);
    if (synapse.kept?.hasKeys === neuron.hasKeys) return synapse;
    throw differentKeepError(neuron);
  }

  #obtainCache(): LastValueCache {
    this.#cache ??= new LastValueCache(this.#host, this.#keptLimits);
    return this.#cache;
  }

  /**
   * Stores a message of a kept topic in the last-value cache.
   * @returns A promise until a durable value is stored. @throws as `transmit` does.
   */
  protected keepImpulse(synapse: PlexusSynapse, impulse: Impulse, replay?: Replay): Wait {
    const wasPublisher = this.#isPublisher;
    const wait = this.#obtainCache().keep(synapse, impulse, replay);
    if (!wasPublisher && this.#isPublisher) this.#control.loadIfNeeded(true);
    return wait;
  }

  /** True once this plexus has sent a kept value. */
  get #isPublisher(): boolean {
    return (this.#cache?.topics.size ?? 0) > 0;
  }

  // Request/reply.

  /**
   * Registers a request handler, for requests from this and other programs, until the subscription
   * ends. Each `ask` starts at most one handler in the whole network.
   * @throws {UsageError} if this plexus already has a handler for the type. @throws {ClosedError}
   */
  answer<Asked, Answered>(
    question: Question<Asked, Answered>,
    answerer: Answerer<Asked, NoInfer<Answered>>,
    options: AnswerOptions = {},
  ): Subscription {
    // "as": messages of the neurons' topics have their types.
    return this.#requests.answer(question, answerer as Answerer<unknown, unknown>, options);
  }

  /**
   * Request/reply: sends a request to one of its responders, chosen round-robin.
   * @returns The reply; its last part if the handler returns a stream.
   * @throws {AnswerError} (rejects) if the handler has failed.
   * @throws {NoAnswerError} (rejects) if there is no responder, or no reply in time.
   * @throws {CodecError | ClosedError} (rejects) as `transmit` does.
   */
  ask<Asked, Answered>(
    question: Question<Asked, Answered>,
    value: NoInfer<Asked>,
    options: AskOptions<NoInfer<Asked>, NoInfer<Answered>> = {},
  ): Promise<Answered> {
    // "as": messages of the reply topic have its type.
    return this.#requests.ask(question, value, options as AskOptions) as Promise<Answered>;
  }

  /**
   * Sends a request to all its responders, and yields each part of each reply. If one responder
   * fails, the others continue. A reply stream waits while the loop is busy.
   *
   * ```ts
   * for await (const { sender, value, error } of plexus.askAll(Count, { tank: "A" })) {
   *   console.log(sender, value ?? error);
   * }
   * ```
   * @throws {NoAnswerError} (rejects) if there is no responder. @throws {CodecError | ClosedError}
   */
  askAll<Asked, Answered, Failure>(
    question: Question<Asked, Answered, Failure>,
    value: NoInfer<Asked>,
    options: AskOptions<NoInfer<Asked>, NoInfer<Answered>> = {},
  ): AsyncGenerator<Answer<Answered, Failure>, void, undefined> {
    const replies = stoppable((stop) =>
      this.#requests.askAll(question, value, options as AskOptions, stop),
    );
    // "as": see `ask`.
    return replies as AsyncGenerator<Answer<Answered, Failure>, void, undefined>;
  }

  /** The reply topic for a request topic; undefined if this plexus has no handler for it. */
  protected answerTopicOf(topic: string): string | undefined {
    return this.#requests.replyTopicOf(topic);
  }

  /** @internal Undefined until the plexus sends or handles requests. */
  protected get requestStats(): Record<string, RequestStats> | undefined {
    return this.#requests.service?.stats();
  }

  /** @internal Loads the code for kept values and request/reply before its first use. */
  protected async preload(): Promise<void> {
    await this.#requests.load();
  }

  // Closing.

  /** @internal Lets running request handlers and device commands finish, also in nested plexuses. */
  protected override drain(endsMs: number): Wait {
    let wait = this.#requests.drain(endsMs);
    for (const attached of this.allJoints) wait = joinWaits(wait, attached.drain(endsMs));
    this.hasDrained ||= wait !== undefined;
    return wait;
  }

  /** Ends all requests, and notifies the requesters of the handlers that still run. */
  protected closeQuestions(): void {
    for (const nested of this.#nested) nested.#requests.service?.responder.close();
    this.#requests.close();
  }

  /**
   * Notifies the subscribers that the values kept here, and in the nested plexuses, are stale.
   * @returns A promise if the close notice cannot be sent immediately.
   */
  protected forgetKept(endsMs: number): Wait {
    const plexuses = this.#closingTogether();
    const loaders = plexuses.map((each) => each.#control);
    const hasPublisher = plexuses.some((each) => each.#isPublisher);
    return this.#control.close(loaders, hasPublisher, endsMs);
  }

  /** This plexus, and all that close with it. */
  #closingTogether(): PlexusBase[] {
    const open = this.#nested.filter((each) => !each.isClosing);
    return [this, ...open.flatMap((each) => each.#closingTogether())];
  }

  get #nested(): PlexusBase[] {
    return this.allJoints.flatMap(({ ganglion }) =>
      ganglion instanceof PlexusBase ? ganglion : [],
    );
  }

  // What the features get from the plexus.

  #createHost(givenName: string | undefined): PlexusHost {
    const patience = { timeoutMs: this.sendTimeoutMs };
    return {
      plexus: this,
      origin: this.impulseOrigin,
      givenName,
      senderName: this.#visibility === "hidden" ? undefined : givenName || programName(),
      patience,
      ganglia: () => this.allJoints,
      junction: () => this.junction,
      outermost: () =>
        this.junction instanceof PlexusBase ? this.junction.#host.outermost() : this.#host,
      nested: () => this.#nested.map((each) => each.#host),
      isClosing: () => this.isClosing,
      checkOpen: () => this.checkOpen(),
      closedError: () => this.closedError(),
      synapseOf: (neuron) => this.obtainSynapse(neuron.name, neuron),
      findSynapse: (topic) => {
        const synapse = this.synapseForArrival(topic);
        return typeof synapse === "string" ? undefined : synapse;
      },
      addReceptor: (neuron, receptor) => this.addReceptor(neuron, receptor, undefined),
      stampCall: (impulse, marks) => {
        if (this.#stamper === undefined) impulse.mark(marks);
        else this.#stamper.stamp(impulse, marks.call);
      },
      keep: (synapse, impulse, replay) => void this.keepImpulse(synapse, impulse, replay),
      transmit: (synapse, impulse) => this.conduct(synapse, impulse, patience),
      report: (incident) => this.report(incident),
    };
  }

  get #nodeSources(): NodeSources | undefined {
    if (this.#visibility === "hidden") return undefined;
    return {
      name: this.#host.givenName,
      announcesSchemas: this.#visibility === "full",
      ganglia: () => this.allJoints,
      synapses: () => this.synapses.values(),
      awaited: () => this.#pendingReady,
      receivers: (topic) => {
        const count = this.receivers(topic);
        return count === undefined ? undefined : count - this.watchers(topic);
      },
      keptCount: (topic) => this.#control.services?.kept.keptCount(topic) ?? 0,
      answerTopic: (topic) => this.answerTopicOf(topic),
      hasPatterns: () => this.hasPatterns,
      patterns: () => this.wantedPatterns,
      activity: this.activity,
      recountTroubles: () => this.#recountTroubles(),
      troubles: this.#troubles,
    };
  }

  #recountTroubles(): void {
    this.#troubles.recount((topic) => this.statsOf(topic));
  }

  /** @internal What a monitor and a replay need from their plexus. */
  get internals(): PlexusInternals {
    const forgetKept = (topic: string, key: string): void => {
      const synapse = this.synapses.find(topic);
      if (synapse !== undefined) this.#cache?.forget(synapse, key);
    };
    const cache = (): LastValueCache => this.#obtainCache();
    return { host: this.#host, control: this.#control, cache, synapses: this.synapses, forgetKept };
  }

  // Control messages.

  /** @internal */
  heard(message: Uint8Array, from: Ganglion, peer: string | undefined, topic?: string): unknown {
    return this.#control.receive(message, from, peer, topic);
  }

  /** @internal */
  senderFor(this: PlexusBase & SendingPlexus, from: Ganglion): LocalSender {
    return localSenderOf(this, this.#host, from);
  }

  /** Called by the ganglia of this plexus when their peers have changed. */
  talkersChanged(): void {
    this.#control.services?.router.peersChanged();
    this.#requests.peersChanged();
  }

  /** Carries control messages from the parent plexus to this one. */
  protected override get plexusTalk(): Talk {
    return this.#control.carrierForParent();
  }

  protected override junctionChanged(): void {
    this.#control.parentChanged();
  }

  /** Called when the ganglia of the plexus, or the topics that they carry, have changed. */
  protected jointsChanged(): void {
    if (this.#visibility !== "hidden") {
      for (const { control } of this.allJoints) control?.expect?.(networkTopic);
      const isObservable = this.allJoints.some(({ ganglion }) => ganglion.external);
      if (isObservable && !this.isClosing) this.activity.start();
    }
    this.#control.gangliaChanged();
    this.#cache?.resendUnconfirmed();
    this.#control.loadIfNeeded(this.#isPublisher);
    this.#requests.service?.gangliaChanged();
  }
}
