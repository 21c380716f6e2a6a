/**
 * The plexus: a router that joins ganglia (transports) and forwards messages between them. It is a
 * ganglion itself, so plexuses can be nested.
 */

import { Axon } from "./axon.ts";
import { hasFunctions, wrongArgument } from "./checks/given.ts";
import { checkOptions, type OptionTable } from "./checks/options.ts";
import { noPlaceError } from "./delivery.ts";
import { ClosedError, UsageError } from "./errors.ts";
import {
  type AdaptOptions,
  type CloseOptions,
  checkGanglion,
  type Ganglion,
  type Junction,
} from "./ganglion/ganglion.ts";
import type { Impulse } from "./impulse.ts";
import type { DropReason, Incident } from "./incident.ts";
import { systemClock } from "./io/clock.ts";
import { type Neuron, topicOf } from "./neuron.ts";
import { Admission } from "./plexus/admission.ts";
import { PlexusBase } from "./plexus/base.ts";
import { isCopy } from "./plexus/calls/copies.ts";
import { Crossing } from "./plexus/crossing.ts";
import type { Joint } from "./plexus/joint.ts";
import { JointCounts } from "./plexus/joint-counts.ts";
import { Joints } from "./plexus/joints.ts";
import { Arrivals } from "./plexus/loops/arrivals.ts";
import { mayCircle } from "./plexus/loops/loop-guard.ts";
import type { Network } from "./plexus/loops/network.ts";
import type { Round } from "./plexus/loops/round.ts";
import type { WantedPattern } from "./plexus/network/sitter.ts";
import { type PlexusBaseOptions, plexusBaseOptionTable } from "./plexus/options.ts";
import { Reach } from "./plexus/reach.ts";
import type { Patience } from "./queue.ts";
import { addUp, type Counts, type Stats, sumOf } from "./stats.ts";
import { inspectAs } from "./text/inspect-as.ts";
import { checkSpelling, isPattern, type TopicPattern } from "./topic.ts";
import { both, type Wait } from "./waiting/wait.ts";

/** Options of a plexus. */
export interface PlexusOptions extends PlexusBaseOptions {
  /** The ganglia (transports) to attach at the start. The plexus closes them when it closes. */
  readonly ganglia?: readonly Ganglion[] | undefined;
}

const plexusOptionTable: OptionTable<PlexusOptions> = {
  ...plexusBaseOptionTable,
  ganglia: "an array",
};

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
      ganglia: plexus.#joints.all.map(({ ganglion }) => ganglion.name),
    }));
  }

  // A plexus is the `Junction` of its ganglia. The methods of that interface are internal, so that
  // editors do not suggest them.
  /** The holder of the interest that calls of `adapt` with a pattern create. */
  readonly #adapted = {};
  readonly #joints: Joints = new Joints(this);
  readonly #reach = new Reach(this.#joints, (topic) => this.synapses.receptorCount(topic));
  readonly #arrivals = new Arrivals<Network>();
  readonly #admission = new Admission(this.#joints, this.impulseOrigin, (incident, { topic }) =>
    this.report({ ...incident, topic, ganglion: this.name }),
  );
  readonly #jointCounts = new JointCounts(this.#joints);
  readonly #forwardPatience: Patience;
  /** The `lingerMs` for all its ganglia; undefined if each uses its own. */
  readonly #lingerMsOfAll: number | undefined;

  constructor(options: PlexusOptions = {}) {
    checkNoGanglion(options);
    checkOptions("Plexus", options, plexusOptionTable);
    super(options);
    this.#forwardPatience = { timeoutMs: this.sendTimeoutMs };
    this.#lingerMsOfAll = options.lingerMs;
    try {
      for (const ganglion of options.ganglia ?? []) {
        checkGanglion(ganglion, "Plexus");
        this.infuse(ganglion);
      }
    } catch (cause) {
      // The caller gets no plexus that it could close, so detach the ganglia.
      this.#joints.release();
      throw cause;
    }
  }

  /** @internal Lets plexo peers recognise that two links lead to the same plexus. */
  get nodeId(): string {
    return this.junction?.nodeId ?? this.impulseOrigin.text;
  }

  /** True if one of its ganglia reaches other processes. */
  get external(): boolean {
    return this.#joints.external.length > 0;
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
    this.#joints.add(ganglion);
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
    if (!isPattern(topic)) this.#reach.checkCapable(topic);
    await super.adapt(target, options);
  }

  // The path of a message.

  protected override conduct(crossing: Crossing, impulse: Impulse, patience: Patience): Wait {
    if (crossing.isLocal && crossing.hasReceptors) {
      return crossing.transduce(impulse, patience);
    }
    if (crossing.routes.leavesProcess) crossing.encode(impulse);
    return this.conductOut(crossing, impulse, undefined, patience);
  }

  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  /**
   * Passes a message to the ganglia first, and then to the local reactants. Otherwise a message
   * that a reactant transmits immediately would overtake this one on the way to other processes.
   */
  private conductOut(
    crossing: Crossing,
    impulse: Impulse,
    from: Ganglion | Junction | undefined,
    patience: Patience | undefined,
    round?: Round,
  ): Wait {
    if (crossing.hasReceptors) impulse.claim();
    const remote = this.#route(crossing, impulse, from, patience, round);
    const local = crossing.transduce(impulse, patience);
    if (remote !== "nobody") return both(local, remote);
    if (!impulse.isClaimed && !isCopy(impulse.call)) {
      if (from === undefined) {
        this.#reach.checkCapable(crossing.topic);
        checkSpelling(crossing.topic, this.synapses.wanted());
      }
      crossing.dropped("unclaimed");
      impulse.receipt?.failed(new ClosedError(`nobody reacts to ${crossing.topic} any more`));
    }
    return local;
  }

  /**
   * @internal Passes a message from one of its ganglia to the reactants here and to its other
   *   ganglia.
   */
  arrive(impulse: Impulse, from: Ganglion, patience?: Patience, entry?: object): Wait {
    // "as": every entry comes from `entryOf`.
    const crossing = (entry as Crossing | undefined) ?? this.#crossingOf(impulse);
    if (typeof crossing === "string") {
      if (impulse.isClaimed) return undefined;
      this.droppedElsewhere(crossing, impulse.topic);
      // A stream should redeliver a message that hit the topic limit, but not one without
      // subscribers.
      if (crossing === "topic-limit") impulse.receipt?.failed(noPlaceError(crossing));
      return undefined;
    }
    crossing.received += 1;
    // Checked here, so that messages of this process skip the call.
    const needsAdmission = impulse.label !== undefined || mayCircle(crossing, impulse);
    const round = needsAdmission ? this.#admission.admit(crossing, impulse, from) : undefined;
    if (round === "refused") return undefined;
    // A message from an in-process ganglion counts as transmitted on this plexus.
    if (crossing.kept !== undefined && impulse.source === undefined)
      this.keepImpulse(crossing, impulse);
    return this.conductOut(crossing, impulse, from, patience, round);
  }

  /** @internal */
  passOn(incident: Incident, isHeard: boolean): void {
    this.incidents.passOn(incident, isHeard);
  }

  /** @internal */
  entryOf(topic: string): Crossing | undefined {
    return this.synapses.find(topic);
  }

  /** @internal */
  neuronOf(topic: string): Neuron | undefined {
    return this.synapses.find(topic)?.neuron ?? this.junction?.neuronOf(topic);
  }

  #crossingOf(impulse: Impulse): Crossing | DropReason {
    const { neuron } = impulse;
    const known = neuron && this.synapseOf(neuron);
    if (known !== undefined) return known;
    const { topic } = impulse;
    const crossing = this.synapseForArrival(topic);
    if (typeof crossing !== "string" || impulse.source !== undefined) return crossing;
    // Messages of this process go to the networks even without a local subscriber.
    return this.capable(topic) ? this.obtainPassing(topic, impulse.neuron) : crossing;
  }

  /** Accepts a message from the parent plexus. */
  override transduce(impulse: Impulse, patience?: Patience): Wait {
    const crossing = this.obtainSynapse(impulse.topic, impulse.neuron);
    const { label } = impulse;
    // The same message may also arrive through a ganglion of this plexus, earlier or later.
    const verdict = label && crossing.recognise(impulse, label, this.impulseOrigin);
    if (verdict === "duplicate") return undefined;
    return this.conductOut(crossing, impulse, this.junction, patience);
  }

  /** Passes a message to every network that can carry it, except the one that it came from. */
  #route(
    crossing: Crossing,
    impulse: Impulse,
    from: Ganglion | Junction | undefined,
    patience: Patience | undefined,
    round: Round | undefined,
  ): Wait | "nobody" {
    let wait: Wait;
    let taken = false;
    const { routes, topic } = crossing;
    const joints = this.#joints.isSegmented
      ? routes.onePerNetwork(topic, this.#joints.of(from)?.network)
      : routes.joints;
    for (const joint of joints) {
      if (joint.ganglion === from) continue;
      taken = true;
      const { external } = joint.ganglion;
      if (external) {
        if (round?.mayGoTo(joint.network) === false) {
          crossing.dropped("loop");
          continue;
        }
        if (impulse.label === undefined) {
          impulse.label = this.impulseOrigin.label(crossing.sequence++);
          if (impulse.source !== undefined) crossing.othersCount += 1;
        }
      }
      const isOurs = impulse.source === undefined;
      const each = isOurs
        ? joint.transmit(impulse, patience, crossing)
        : joint.forward(impulse, this.#forwardPatience, crossing);
      if (each !== undefined) wait = both(wait, each);
      // Claim only now: a nested plexus without a receiver counts the message as dropped only if it
      // is unclaimed.
      if (external) impulse.claim();
    }
    if (this.junction !== undefined && this.junction !== from) {
      taken = true;
      wait = both(wait, this.junction.arrive(impulse, this, patience));
    }
    return taken ? wait : "nobody";
  }

  // Subscription interest.

  protected override makeSynapse(topic: string, neuron: Neuron | undefined): Crossing {
    const crossing = new Crossing(topic, neuron, this, this.#arrivals);
    this.#connect(crossing);
    return crossing;
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.#joints.hold(target, this, wanted);
  }

  protected override adaptPattern(pattern: TopicPattern): void {
    this.#joints.hold(pattern, this.#adapted, true);
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean): void {
    if (this.junction !== undefined) this.#joints.hold(target, this.junction, wanted);
  }

  /** @internal */
  wantedBelow(ganglion: Ganglion, target: TopicPattern, wanted: boolean): void {
    const joint = this.#joints.of(ganglion);
    if (joint === undefined) return;
    this.#joints.hold(target, joint, wanted);
    for (const crossing of this.synapses.matching(target)) this.#connect(crossing);
  }

  protected override wantsUnknown(topic: string): boolean {
    return this.#joints.takes(topic);
  }

  protected override isNamedAround(target: TopicPattern): boolean {
    return this.#joints.names(target);
  }

  protected override topicsForgotten(crossings: readonly Crossing[]): void {
    this.#joints.forget(crossings.map(({ topic }) => topic));
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    this.#joints.putInside(this.junction);
    this.#reroute();
    this.identityChanged();
  }

  protected override identityChanged(): void {
    this.#joints.identityChanged();
  }

  /** @internal */
  changed(): void {
    this.#joints.regroup();
    this.#reroute();
  }

  #reroute(): void {
    this.jointsChanged();
    for (const crossing of this.synapses.values()) this.#connect(crossing);
    this.junction?.changed(this);
  }

  #connect(crossing: Crossing): void {
    this.#joints.bridgeTopic(crossing.topic);
    crossing.routes = this.#joints.routesOf(crossing.topic);
    crossing.isLocal = this.#joints.all.length === 0 && this.junction === undefined;
  }

  protected override get allJoints(): readonly Joint[] {
    return this.#joints.all;
  }

  protected override get hasPatterns(): boolean {
    return this.#joints.patterns.size > 0;
  }

  /** @internal */
  protected override get wantedPatterns(): readonly WantedPattern[] {
    return Array.from(this.#joints.patterns, ([pattern, holders]) => {
      return { pattern, isListened: holders.some((each) => each !== this.#adapted) };
    });
  }

  // Readiness, statistics and closing.

  /** False if all external ganglia are receive-only. */
  protected override get sends(): boolean {
    return !this.external || this.#joints.outgoing.length > 0;
  }

  protected override receivers(topic: string): number | undefined {
    return this.#reach.receivers(topic);
  }

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return this.#joints.all.flatMap((joint) => [...joint.wantedByPeers()]);
  }

  protected override watchers(topic: string): number {
    return this.#reach.watchers(topic);
  }

  /** @internal */
  isHeard(topic: string): boolean {
    return this.#reach.mayHaveReceivers(topic) || (this.junction?.isHeard(topic) ?? false);
  }

  protected override receiversMax(topic: string): number {
    return this.#reach.receiversMax(topic);
  }

  /** @internal */
  override async inEffect(target: TopicPattern, from?: Ganglion | Junction): Promise<void> {
    await this.#joints.inEffect(target, from);
  }

  protected override isReady(topic: string, receivers: number | undefined): boolean {
    // In a nested plexus, a ganglion of the parent may carry the topic.
    if (this.junction === undefined) this.#reach.checkCapable(topic);
    return this.#reach.isReady(topic, receivers);
  }

  /** The counters of this plexus and its ganglia, including ganglia that have closed. */
  override stats(): Stats {
    const requests = this.requestStats;
    return sumOf([{ ...super.stats(), ...(requests && { requests }) }, ...this.#jointCounts.all()]);
  }

  /** The counters of one topic, in this plexus and its ganglia. */
  override statsOf(target: Neuron | string): Counts {
    const topic = topicOf(target, "the target given to statsOf");
    return addUp([super.statsOf(topic), ...this.#jointCounts.of(topic)]);
  }

  /** @internal */
  left(ganglion: Ganglion): void {
    this.#jointCounts.keep(ganglion);
    this.#joints.remove(ganglion);
    this.#arrivals.clear();
    this.#reroute();
    this.readinessChanged();
  }

  protected override async flushed(signal: AbortSignal | undefined): Promise<void> {
    await allOver(this.#joints.all.map(({ ganglion }) => ganglion.flush({ signal })));
  }

  protected override async shut(endsMs: number, options: CloseOptions): Promise<void> {
    this.closeQuestions();
    this.activity.stop();
    let { lingerMs = this.#lingerMsOfAll } = options;
    const goodbye = this.forgetKept(endsMs);
    if (goodbye !== undefined) await goodbye;
    if (goodbye !== undefined || this.requestStats !== undefined) {
      lingerMs &&= Math.max(0, Math.ceil(endsMs - systemClock.nowMs()));
    }
    await allOver(this.#joints.all.map(({ ganglion }) => ganglion.close({ lingerMs })));
  }

  override ref(): void {
    for (const joint of this.#joints.all) joint.ganglion.ref();
  }

  override unref(): void {
    for (const joint of this.#joints.all) joint.ganglion.unref();
  }

  /** True if this plexus is nested in `ganglion`, at any depth. */
  #isInside(ganglion: Ganglion): boolean {
    const around = this.junction;
    if (!(around instanceof Plexus)) return false;
    return around === ganglion || around.#isInside(ganglion);
  }
}

/** Waits until all promises have settled. Rejects with the first failure in array order, if any. */
async function allOver(promises: readonly Promise<void>[]): Promise<void> {
  for (const outcome of await Promise.allSettled(promises)) {
    if (outcome.status === "rejected") throw outcome.reason;
  }
}

/** @throws {UsageError} for `new Plexus(ganglion)` and `new Plexus([ganglion])`. */
function checkNoGanglion(options: PlexusOptions | Ganglion): void {
  if (!Array.isArray(options) && !hasFunctions(options as Ganglion, ["react", "attach"])) return;
  throw wrongArgument("what was given to Plexus as options", options, "{ ganglia: [ganglion] }");
}
