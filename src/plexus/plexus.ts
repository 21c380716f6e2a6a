/**
 * The plexus: a router that joins ganglia (transports) and forwards messages between them. It is a
 * ganglion itself, so plexuses can be nested.
 */

import { Axon } from "../core/axon.ts";
import { noRoomError } from "../core/delivery.ts";
import {
  type AdaptOptions,
  type CloseOptions,
  checkGanglion,
  type Ganglion,
  type Junction,
} from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import type { DropReason, Incident } from "../core/incident.ts";
import { type Neuron, topicOf } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { addUp, type Counts, type Stats, sumOf } from "../core/stats.ts";
import { checkSpelling, isPattern, type TopicPattern } from "../core/topic.ts";
import { systemClock } from "../io/clock.ts";
import { ClosedError, UsageError } from "../util/errors.ts";
import { inspectAs } from "../util/text/inspect-as.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import { AttachedGanglia } from "./attached-ganglia.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";
import { PlexusBase } from "./base.ts";
import { Deduplicator } from "./deduplicator.ts";
import { GanglionTotals } from "./ganglion-totals.ts";
import { isCopy } from "./is-copy.ts";
import { ArrivalSample } from "./loops/arrival-sample.ts";
import type { LoopCheck } from "./loops/loop-check.ts";
import { mayLoop } from "./loops/loop-guard.ts";
import type { Segment } from "./loops/segment.ts";
import type { WantedPattern } from "./network/node-info.ts";
import { checkPlexusOptions, type PlexusOptions } from "./options.ts";
import { PlexusSynapse } from "./plexus-synapse.ts";
import { Reachability } from "./reachability.ts";
import { settleAll } from "./settle-all.ts";

export type { PlexusOptions };

/**
 * A message router: it joins ganglia (transports), forwards messages between them, and calls the
 * reactants (subscriber callbacks) of this process.
 *
 * ```ts
 * const plexus = new Plexus({ ganglia: [await openGanglion("multicast://")] });
 * plexus.react(Temperature, ({ celsius }) => console.log(celsius));
 * await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
 * await plexus.close();
 * ```
 */
export class Plexus extends PlexusBase {
  static {
    inspectAs<Plexus>(this, (plexus) => ({
      name: plexus.name,
      topics: [...plexus.synapses.values()].map(({ topic }) => topic),
      ganglia: plexus.#ganglia.all.map(({ ganglion }) => ganglion.name),
    }));
  }

  // A plexus is the `Junction` of its ganglia. The methods of that interface are internal, so that
  // editors do not suggest them.
  /** The holder of the interest that calls of `adapt` with a pattern create. */
  readonly #adapted = {};
  readonly #ganglia: AttachedGanglia = new AttachedGanglia(this);
  readonly #reachability = new Reachability(this.#ganglia, (topic) =>
    this.synapses.receptorCount(topic),
  );
  readonly #arrivals = new ArrivalSample<Segment>();
  readonly #deduplicator = new Deduplicator(
    this.#ganglia,
    this.impulseOrigin,
    (incident, { topic }) => this.report({ ...incident, topic, ganglion: this.name }),
  );
  readonly #ganglionTotals = new GanglionTotals(this.#ganglia);
  readonly #forwardPatience: Patience;
  /** The `lingerMs` for all its ganglia; undefined if each uses its own. */
  readonly #lingerMsOfAll: number | undefined;

  constructor(options: PlexusOptions = {}) {
    checkPlexusOptions(options);
    super(options);
    this.#forwardPatience = { timeoutMs: this.sendTimeoutMs };
    this.#lingerMsOfAll = options.lingerMs;
    try {
      if (options.store !== undefined) this.openStore(options.store);
      for (const ganglion of options.ganglia ?? []) {
        checkGanglion(ganglion, "Plexus");
        this.infuse(ganglion);
      }
    } catch (cause) {
      // The caller gets no plexus that it could close, so release the ganglia and the store.
      this.#ganglia.release();
      this.localStore?.close().catch(() => {});
      throw cause;
    }
  }

  /** @internal Lets plexo peers recognise that two links lead to the same plexus. */
  get nodeId(): string {
    return this.junction?.nodeId ?? this.impulseOrigin.text;
  }

  /** True if one of its ganglia reaches other processes. */
  get external(): boolean {
    return this.#ganglia.external.length > 0;
  }

  /**
   * Attaches a ganglion to this plexus, and registers all neurons of the plexus with it. The plexus
   * closes the ganglion when it closes.
   * @throws {UsageError} if the argument is not a ganglion, already belongs to a plexus, or is this
   *   plexus or one that contains it.
   * @throws {ClosedError} if either is closed.
   */
  infuse(ganglion: Ganglion): void {
    checkGanglion(ganglion, "infuse");
    this.checkOpen();
    if (ganglion === this || this.#isInside(ganglion)) {
      throw new UsageError("a plexus cannot be joined to itself, or to a plexus that it contains");
    }
    this.#ganglia.add(ganglion);
    this.#reroute();
    this.readinessChanged();
  }

  /** Returns an `Axon`: the neuron, bound to this plexus. */
  axon<T>(neuron: Neuron<T>): Axon<T> {
    return new Axon(neuron, this);
  }

  override async adapt(target: Neuron | TopicPattern, options?: AdaptOptions): Promise<void> {
    const topic = topicOf(target, "the target given to adapt");
    // A pattern cannot be checked against the filters: its topics are known only when they arrive.
    if (!isPattern(topic)) this.#reachability.checkCapable(topic);
    await super.adapt(target, options);
  }

  // The path of a message.

  protected override conduct(synapse: PlexusSynapse, impulse: Impulse, patience: Patience): Wait {
    if (synapse.isLocal && synapse.hasReceptors) {
      return synapse.transduce(impulse, patience);
    }
    if (synapse.routes.leavesProcess) synapse.encode(impulse);
    return this.conductOut(synapse, impulse, undefined, patience);
  }

  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  /**
   * Passes a message to the ganglia first, and then to the local reactants. Otherwise a message
   * that a reactant transmits immediately would overtake this one on the way to other processes.
   */
  private conductOut(
    synapse: PlexusSynapse,
    impulse: Impulse,
    from: Ganglion | Junction | undefined,
    patience: Patience | undefined,
    loopCheck?: LoopCheck,
  ): Wait {
    if (synapse.hasReceptors) impulse.claim();
    const remote = this.#route(synapse, impulse, from, patience, loopCheck);
    const local = synapse.transduce(impulse, patience);
    if (remote !== "nobody") return joinWaits(local, remote);
    if (!impulse.isClaimed && !isCopy(impulse.call)) {
      if (from === undefined) {
        this.#reachability.checkCapable(synapse.topic);
        checkSpelling(synapse.topic, this.synapses.wanted());
      }
      synapse.dropped("unclaimed");
      impulse.receipt?.failed(new ClosedError(`nobody reacts to ${synapse.topic} any more`));
    }
    return local;
  }

  /**
   * @internal Passes a message from one of its ganglia to the reactants here and to its other
   *   ganglia.
   */
  arrive(impulse: Impulse, from: Ganglion, patience?: Patience, entry?: object): Wait {
    // "as": every entry comes from `entryOf`.
    const synapse = (entry as PlexusSynapse | undefined) ?? this.#synapseForImpulse(impulse);
    if (typeof synapse === "string") {
      if (impulse.isClaimed) return undefined;
      this.droppedElsewhere(synapse, impulse.topic);
      // A stream should redeliver a message that hit the topic limit, but not one without
      // subscribers.
      if (synapse === "topic-limit") impulse.receipt?.failed(noRoomError(synapse));
      return undefined;
    }
    synapse.received += 1;
    // Checked here, so that messages of this process skip the call.
    const needsCheck = impulse.label !== undefined || mayLoop(synapse, impulse);
    const loopCheck = needsCheck ? this.#deduplicator.admit(synapse, impulse, from) : undefined;
    if (loopCheck === "refused") return undefined;
    if (synapse.kept === undefined || impulse.source !== undefined) {
      return this.conductOut(synapse, impulse, from, patience, loopCheck);
    }
    // A message from an in-process ganglion counts as transmitted on this plexus.
    const stored = this.keepImpulse(synapse, impulse);
    return joinWaits(this.conductOut(synapse, impulse, from, patience, loopCheck), stored);
  }

  /** @internal */
  passOn(incident: Incident, isHeard: boolean): void {
    this.incidents.dispatch(incident, isHeard);
  }

  /** @internal */
  entryOf(topic: string): PlexusSynapse | undefined {
    return this.synapses.find(topic);
  }

  /** @internal */
  neuronOf(topic: string): Neuron | undefined {
    return this.synapses.find(topic)?.neuron ?? this.junction?.neuronOf(topic);
  }

  #synapseForImpulse(impulse: Impulse): PlexusSynapse | DropReason {
    const { neuron } = impulse;
    const known = neuron && this.synapseOf(neuron);
    if (known !== undefined) return known;
    const { topic } = impulse;
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse !== "string" || impulse.source !== undefined) return synapse;
    // Messages of this process go to the networks even without a local subscriber.
    return this.capable(topic) ? this.obtainPassing(topic, impulse.neuron) : synapse;
  }

  /** Accepts a message from the parent plexus. */
  override transduce(impulse: Impulse, patience?: Patience): Wait {
    const synapse = this.obtainSynapse(impulse.topic, impulse.neuron);
    const { label } = impulse;
    // The same message may also arrive through a ganglion of this plexus, earlier or later.
    const verdict = label && synapse.checkDuplicate(impulse, label, this.impulseOrigin);
    if (verdict === "duplicate") return undefined;
    return this.conductOut(synapse, impulse, this.junction, patience);
  }

  /** Passes a message to every network that can carry it, except the one that it came from. */
  #route(
    synapse: PlexusSynapse,
    impulse: Impulse,
    from: Ganglion | Junction | undefined,
    patience: Patience | undefined,
    loopCheck: LoopCheck | undefined,
  ): Wait | "nobody" {
    let wait: Wait;
    let taken = false;
    const { routes, topic } = synapse;
    const ganglia = this.#ganglia.isSegmented
      ? routes.onePerNetwork(topic, this.#ganglia.of(from)?.network)
      : routes.ganglia;
    for (const attached of ganglia) {
      if (attached.ganglion === from) continue;
      taken = true;
      const { external } = attached.ganglion;
      if (external) {
        if (loopCheck?.mayForwardTo(attached.network) === false) {
          synapse.dropped("loop");
          continue;
        }
        if (impulse.label === undefined) {
          impulse.label = this.impulseOrigin.label(synapse.sequence++);
          if (impulse.source !== undefined) synapse.othersCount += 1;
        }
      }
      const isOurs = impulse.source === undefined;
      const each = isOurs
        ? attached.transmit(impulse, patience, synapse)
        : attached.forward(impulse, this.#forwardPatience, synapse);
      if (each !== undefined) wait = joinWaits(wait, each);
      // Claim only now: a nested plexus without a receiver counts the message as dropped only if it
      // is unclaimed.
      if (external) impulse.claim();
    }
    if (this.junction !== undefined && this.junction !== from) {
      taken = true;
      wait = joinWaits(wait, this.junction.arrive(impulse, this, patience));
    }
    return taken ? wait : "nobody";
  }

  // Subscription interest.

  protected override makeSynapse(topic: string, neuron: Neuron | undefined): PlexusSynapse {
    const synapse = new PlexusSynapse(topic, neuron, this, this.#arrivals);
    this.#connect(synapse);
    return synapse;
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.#ganglia.setInterest(target, this, wanted);
  }

  protected override adaptPattern(pattern: TopicPattern): void {
    this.#ganglia.setInterest(pattern, this.#adapted, true);
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean): void {
    if (this.junction !== undefined) this.#ganglia.setInterest(target, this.junction, wanted);
  }

  /** @internal */
  wantedBelow(ganglion: Ganglion, target: TopicPattern, wanted: boolean): void {
    const attached = this.#ganglia.of(ganglion);
    if (attached === undefined) return;
    this.#ganglia.setInterest(target, attached, wanted);
    for (const synapse of this.synapses.matching(target)) this.#connect(synapse);
  }

  /** @internal */
  asksFor(topic: string): boolean {
    return this.hasNamed(topic) || this.#ganglia.asksFor(topic, this.#adapted);
  }

  protected override wantsUnknown(topic: string): boolean {
    return this.#ganglia.covers(topic);
  }

  protected override isNamedAround(target: TopicPattern): boolean {
    return this.#ganglia.hasExact(target);
  }

  protected override topicsForgotten(synapses: readonly PlexusSynapse[]): void {
    this.#ganglia.forget(synapses.map(({ topic }) => topic));
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    this.#ganglia.setParent(this.junction);
    this.#reroute();
    this.identityChanged();
  }

  protected override identityChanged(): void {
    this.#ganglia.identityChanged();
  }

  /** @internal */
  changed(): void {
    this.#ganglia.regroup();
    this.#reroute();
  }

  #reroute(): void {
    this.jointsChanged();
    for (const synapse of this.synapses.values()) this.#connect(synapse);
    this.junction?.changed(this);
  }

  #connect(synapse: PlexusSynapse): void {
    this.#ganglia.bridgeTopic(synapse.topic);
    synapse.routes = this.#ganglia.routesOf(synapse.topic);
    synapse.isLocal = this.#ganglia.all.length === 0 && this.junction === undefined;
  }

  protected override get allJoints(): readonly AttachedGanglion[] {
    return this.#ganglia.all;
  }

  protected override get hasPatterns(): boolean {
    return this.#ganglia.patterns.size > 0;
  }

  /** @internal */
  protected override get wantedPatterns(): readonly WantedPattern[] {
    return Array.from(this.#ganglia.patterns, ([pattern, holders]) => {
      return { pattern, isListened: holders.some((each) => each !== this.#adapted) };
    });
  }

  // Readiness, statistics and closing.

  /** False if all external ganglia are receive-only. */
  protected override get sends(): boolean {
    return !this.external || this.#ganglia.outgoing.length > 0;
  }

  protected override receivers(topic: string): number | undefined {
    return this.#reachability.receivers(topic);
  }

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return this.#ganglia.all.flatMap((attached) => [...attached.wantedByPeers()]);
  }

  protected override watchers(topic: string): number {
    return this.#reachability.watchers(topic);
  }

  /** @internal */
  isHeard(topic: string): boolean {
    return this.#reachability.mayHaveReceivers(topic) || (this.junction?.isHeard(topic) ?? false);
  }

  protected override receiversMax(topic: string): number {
    return this.#reachability.receiversMax(topic);
  }

  /** @internal */
  override async inEffect(target: TopicPattern, from?: Ganglion | Junction): Promise<void> {
    await this.#ganglia.inEffect(target, from);
  }

  protected override isReady(topic: string, receivers: number | undefined): boolean {
    // In a nested plexus, a ganglion of the parent may carry the topic.
    if (this.junction === undefined) this.#reachability.checkCapable(topic);
    return this.#reachability.isReady(topic, receivers);
  }

  /** The counters of this plexus and its ganglia, including ganglia that have closed. */
  override stats(): Stats {
    const requests = this.requestStats;
    return sumOf([
      { ...super.stats(), ...(requests && { requests }) },
      ...this.#ganglionTotals.all(),
    ]);
  }

  /** The counters of one topic, in this plexus and its ganglia. */
  override statsOf(target: Neuron | string): Counts {
    const topic = topicOf(target, "the target given to statsOf");
    return addUp([super.statsOf(topic), ...this.#ganglionTotals.of(topic)]);
  }

  /** @internal */
  left(ganglion: Ganglion): void {
    this.#ganglionTotals.retain(ganglion);
    this.#ganglia.remove(ganglion);
    this.#arrivals.clear();
    this.#reroute();
    this.readinessChanged();
  }

  protected override async flushed(signal: AbortSignal | undefined): Promise<void> {
    const flushes = this.#ganglia.all.map(({ ganglion }) => ganglion.flush({ signal }));
    await this.confirmWithdrawals(settleAll([this.localStore?.flush(), ...flushes]));
  }

  protected override async shut(endsMs: number, options: CloseOptions): Promise<void> {
    this.closeQuestions();
    this.activity.stop();
    let { lingerMs = this.#lingerMsOfAll } = options;
    const closeNotice = this.forgetKept(endsMs);
    if (closeNotice !== undefined) await closeNotice;
    if (closeNotice !== undefined || this.hasDrained || this.requestStats !== undefined) {
      lingerMs &&= Math.max(0, Math.ceil(endsMs - systemClock.nowMs()));
    }
    const closes = this.#ganglia.all.map(({ ganglion }) => ganglion.close({ lingerMs }));
    try {
      await this.confirmWithdrawals(settleAll(closes));
    } finally {
      // The store closes last, so that it learns which changes the servers have confirmed.
      await this.localStore?.close();
    }
  }

  override ref(): void {
    for (const attached of this.#ganglia.all) attached.ganglion.ref();
  }

  override unref(): void {
    for (const attached of this.#ganglia.all) attached.ganglion.unref();
  }

  /** True if this plexus is nested in `ganglion`, at any depth. */
  #isInside(ganglion: Ganglion): boolean {
    const parent = this.junction;
    if (!(parent instanceof Plexus)) return false;
    return parent === ganglion || parent.#isInside(ganglion);
  }
}
