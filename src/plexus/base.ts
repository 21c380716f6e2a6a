/**
 * PlexusBase: what a plexus does with the messages that are transmitted in it, before they go
 * anywhere: it marks them, and keeps those of neurons with `keep`. The rest of a plexus is routing.
 */

import { checkChoice } from "../checks/choice.ts";
import type { OptionTable } from "../checks/options.ts";
import { ClosedError, UsageError } from "../errors.ts";
import { forgetOldest } from "../forget-oldest.ts";
import { GanglionBase } from "../ganglion/base.ts";
import type { Ganglion, ReadyOptions } from "../ganglion/ganglion.ts";
import { type GanglionOptions, ganglionOptionTable } from "../ganglion/options.ts";
import type { Talk } from "../ganglion/talk.ts";
import { Origin } from "../identity.ts";
import type { ArrivalNotes, Impulse } from "../impulse.ts";
import { failureIncident } from "../incident.ts";
import { systemClock } from "../io/clock.ts";
import { checkNeuron, type Neuron, topicOf } from "../neuron.ts";
import type { KeptLimits } from "../protocol/kept/shelf.ts";
import { isCallFrame } from "../protocol/questions/call-kinds.ts";
import type { Watching } from "../protocol/zmtp/metadata.ts";
import type { Reactant, ReactOptions } from "../reactant.ts";
import { Receptor } from "../receptor.ts";
import { checkedKey, State } from "../state.ts";
import type { RequestStats } from "../stats.ts";
import type { Subscription } from "../subscription.ts";
import type { Wait } from "../waiting/wait.ts";
import type { CallHost } from "./calls/host.ts";
import type { CallRouter } from "./calls/router.ts";
import type { Crossing } from "./crossing.ts";
import type { Joint } from "./joint.ts";
import { ComingSource } from "./kept/coming-source.ts";
import { Keeper } from "./kept/keeper.ts";
import type * as keptCode from "./kept/kept-values.ts";
import type { EarlyMessage, KeptOwner, KeptValues } from "./kept/kept-values.ts";
import { NewestOnly } from "./kept/newest-only.ts";
import { completeKeptOptions, type KeptOptions, keptOptionTable } from "./kept/options.ts";
import { Passage } from "./kept/passage.ts";
import { Marking, type MarkingOptions } from "./marking.ts";
import { Activity } from "./network/activity.ts";
import type { Awaited, SitterParts, WantedPattern } from "./network/sitter.ts";
import { isOnlyTalk, networkTopic } from "./network/topic.ts";
import { Troubles } from "./network/troubles.ts";

/** How many messages a state remembers while its code is loaded. */
const earlyMax = 10_000;

export interface PlexusBaseOptions extends GanglionOptions, MarkingOptions {
  /** How much it keeps of neurons with `keep`, all together. */
  readonly kept?: KeptOptions | undefined;
  /**
   * What it tells programs that look at the network (`plexo/network`): everything, all but the
   * schemas of its types, or nothing. Default: `full`.
   */
  readonly visibility?: Visibility | undefined;
  /**
   * For a program that only watches: `ready` of others does not wait for it. `messages` suits a
   * logger: it gets everything that it reacts to. `network` is for looking only at who is there and
   * at kept values: messages that wait in a pair for its peer stay queued. NATS and programs with
   * plexo 0.1 ignore this option.
   */
  readonly watches?: Watching | undefined;
}

/** How much a plexus says about itself. */
export type Visibility = "full" | "no-schemas" | "hidden";

const visibilities: readonly Visibility[] = ["full", "no-schemas", "hidden"];
const watchings: readonly Watching[] = ["messages", "network"];

export const plexusBaseOptionTable: OptionTable<PlexusBaseOptions> = {
  ...ganglionOptionTable,
  kept: keptOptionTable,
  traceContext: "a function",
  timestamps: "a boolean",
  visibility: "a string",
  watches: "a string",
};

export abstract class PlexusBase extends GanglionBase<Crossing> {
  /** @internal The sender of what is transmitted here. */
  protected readonly impulseOrigin: Origin = new Origin();
  readonly #keptLimits: KeptLimits;
  /** @internal */
  protected readonly givenName: string | undefined;
  readonly #visibility: Visibility;
  readonly #watches: Watching | undefined;
  readonly #troubles = new Troubles((topic) => {
    return this.synapses.find(topic)?.neuron?.codec.isSecret === true;
  });
  /** @internal */
  protected readonly activity: Activity = new Activity({
    crossings: () => this.synapses.values(),
    requests: () => this.requestStats,
    answers: (topic) => this.answerTopicOf(topic) !== undefined,
    sampled: () => this.#recountTroubles(),
  });
  /** What `ready` waits for, call by call. */
  readonly #waits = new Set<Awaited>();
  /** Made with the first message that is kept, or when somebody follows. */
  #keeper: Keeper | undefined;
  /** Loaded when somebody follows kept values, here or elsewhere. */
  #keptValues: KeptValues | undefined;
  /** @internal Created together with the kept values, whose routes it uses. */
  protected callRouter: CallRouter | undefined;
  #loading: Promise<KeptValues> | undefined;
  /** The way to the plexus around this one, for what is said about kept values. */
  #above: Talk | undefined;
  #marking: Marking | undefined;

  constructor(options: PlexusBaseOptions) {
    super(options, "plexus");
    this.#keptLimits = completeKeptOptions(options.kept);
    this.givenName = options.name;
    this.#visibility = checkChoice("visibility", options.visibility ?? "full", visibilities);
    this.#watches = options.watches && checkChoice("watches", options.watches, watchings);
    this.incidents.noted = (incident) => this.#troubles.add(incident);
    if (options.traceContext !== undefined || options.timestamps) this.#markAll(options);
  }

  /** @internal What its ganglia tell others about it. */
  get watches(): Watching | undefined {
    return this.junction === undefined ? this.#watches : this.junction.watches;
  }

  protected abstract get allJoints(): readonly Joint[];
  /** True if it wants topics that match a pattern, and so forwards them when they arrive. */
  protected abstract get hasPatterns(): boolean;
  /** @internal */
  protected abstract get wantedPatterns(): readonly WantedPattern[];
  /** @internal */
  protected abstract get requestStats(): Record<string, RequestStats> | undefined;

  override async ready(target: Neuron | string, options?: ReadyOptions): Promise<void> {
    const topic = topicOf(target, "the target given to ready");
    const wait = { topic, receiverCount: options?.receivers ?? 1 };
    this.#waits.add(wait);
    try {
      await super.ready(target, options);
    } finally {
      this.#waits.delete(wait);
    }
  }

  #markAll(options: MarkingOptions): void {
    this.#marking = new Marking(options, (cause) => {
      const what = "a message goes without its trace: traceContext has failed";
      const incident = failureIncident("transmit-failed", what, cause);
      this.report({ ganglion: this.name, ...incident });
    });
    this.#conductAnew();
  }

  /**
   * Gives this plexus its own `conduct`, which marks and keeps, so that others need not even check
   * whether to do so.
   */
  #conductAnew(): void {
    if (Object.hasOwn(this, "conduct")) return;
    const conduct = this.conduct.bind(this);
    this.conduct = (crossing, impulse, patience) => {
      // Requests and replies are marked before they wait for a responder.
      if (impulse.label === undefined) this.#marking?.mark(impulse);
      if (crossing.kept !== undefined) this.keepImpulse(crossing, impulse);
      return conduct(crossing, impulse, patience);
    };
  }

  /** @internal Adds the trace and the time to the marks of a request or a reply. */
  protected markCall(impulse: Impulse, marks: ArrivalNotes): void {
    if (this.#marking === undefined) impulse.mark(marks);
    else this.#marking.mark(impulse, marks.call);
  }

  // Kept values.

  /**
   * The last values of a neuron with `keep`, from all senders, including those from before this
   * program started. It follows all changes until it is closed.
   * @throws {UsageError} if the neuron has no `keep`. @throws {ClosedError}
   */
  state<T>(neuron: Neuron<T>): State<T> {
    this.#keptCrossing("state", neuron);
    // Foreign senders do not repeat what comes while the code is loaded.
    const early = new Set<EarlyMessage>();
    const hear = (value: T, impulse: Impulse): void => {
      if (this.#keptValues?.isFollowing(neuron.name) === true) return;
      early.add({ value, impulse });
      forgetOldest(early, earlyMax);
    };
    const hearing = isOnlyTalk(neuron.name)
      ? undefined
      : this.addReceptor(neuron, new Receptor(neuron, hear, {}), undefined);
    const coming = this.loadKept()
      .then((kept) => kept.sourceOf(neuron, early))
      .finally(() => hearing?.unsubscribe());
    return new State<T>(neuron, new ComingSource(coming));
  }

  /**
   * Stops keeping the last message of a neuron that this plexus has sent, and tells all who follow
   * it.
   * @param key Not for a neuron with `keep: true`, which has one value.
   * @returns False if there was none.
   * @throws {UsageError} if the neuron has no `keep`, or if the key is missing. @throws {ClosedError}
   */
  withdraw(neuron: Neuron, key?: string): boolean {
    const crossing = this.#keptCrossing("withdraw", neuron);
    const given = checkedKey("withdraw", neuron, key);
    return this.#keeper?.withdraw(crossing, given) ?? false;
  }

  protected override reactKept<T>(
    neuron: Neuron<T>,
    reactant: Reactant<T>,
    options: ReactOptions,
  ): Subscription {
    this.#keptCrossing("react with the option kept", neuron);
    const newest = new NewestOnly(neuron);
    const call: Reactant<T> = (value, impulse) => {
      return newest.admits(value, impulse) ? reactant(value, impulse) : undefined;
    };
    const receptor = new Receptor(neuron, call, options);
    const subscription = this.addReceptor(neuron, receptor, options.signal);
    void this.#withKept((kept) => kept.feed(neuron, receptor, subscription));
    return subscription;
  }

  protected override neuronNamed(neuron: Neuron, crossing: Crossing): void {
    if (!neuron.isKept) return;
    crossing.kept ??= neuron;
    this.#conductAnew();
  }

  /** @throws {UsageError} if the neuron, or its topic here, is not kept in this way. @throws {ClosedError} */
  #keptCrossing(call: string, neuron: Neuron): Crossing {
    checkKept(call, neuron);
    const crossing = this.obtainSynapse(neuron.name, neuron);
    if (crossing.kept?.hasKeys === neuron.hasKeys) return crossing;
    throw differentKeepError(neuron);
  }

  #obtainKeeper(): Keeper {
    this.#keeper ??= new Keeper(this.impulseOrigin, this.#keptLimits);
    return this.#keeper;
  }

  /** Keeps a message of a topic that is kept. @throws as `transmit` does. */
  protected keepImpulse(crossing: Crossing, impulse: Impulse): void {
    const isFirst = this.#obtainKeeper().keep(crossing, impulse);
    if (isFirst && this.#loading === undefined) this.#listen();
  }

  get #talks(): Talk[] {
    const talks = this.allJoints.flatMap(({ talk }) => talk ?? []);
    return this.#above ? [...talks, this.#above] : talks;
  }

  /**
   * Loads the code that receives questions, if it must first join a group or subscribe. Otherwise the
   * first question loads it.
   */
  #listen(): void {
    const talking = this.#talks;
    // As a bridge, or as a sender.
    const isAsked = talking.length > 1 || (this.#keeper?.shelves.size ?? 0) > 0;
    if (isAsked && talking.some(({ isShared }) => isShared)) void this.#withKept(() => {});
  }

  /**
   * Tells the others that the values kept here, and in the plexuses inside, are no longer valid.
   * @returns A promise if that cannot be said at once.
   */
  protected forgetKept(endsMs: number): Wait {
    const plexuses = this.#withInner();
    if (!this.#isGoodbyeSlow(plexuses) || systemClock.nowMs() >= endsMs) {
      this.#keptValues?.close();
      return undefined;
    }
    return import("./kept/kept-values.ts").then(
      async (code) => {
        await code.sayGoodbye(
          plexuses.map((each) => each.#startKept(code)),
          endsMs,
        );
        this.#keptValues?.close();
      },
      (cause: unknown) => this.#keptFailed(cause),
    );
  }

  /** Whether values were sent, and a goodbye has to wait for code, a transport or another plexus. */
  #isGoodbyeSlow(plexuses: readonly PlexusBase[]): boolean {
    const hasSent = plexuses.some((each) => (each.#keeper?.shelves.size ?? 0) > 0);
    if (!hasSent || this.#talks.length === 0) return false;
    const kept = this.#keptValues;
    return kept === undefined || plexuses.length > 1 || (kept.isNewSender && kept.isOpening);
  }

  /** This plexus, and all that close with it. */
  #withInner(): PlexusBase[] {
    const inner = this.allJoints.flatMap(({ ganglion }) =>
      ganglion instanceof PlexusBase && !ganglion.isClosing ? ganglion.#withInner() : [],
    );
    return [this, ...inner];
  }

  /** Does something once the code is loaded, unless the plexus is closed meanwhile. */
  async #withKept(action: (kept: KeptValues) => void): Promise<void> {
    try {
      action(await this.loadKept());
    } catch (cause) {
      if (!(cause instanceof ClosedError)) this.#keptFailed(cause);
    }
  }

  /** A bundle may lack the module. Then a request from outside must not end the program. */
  #keptFailed(cause: unknown): void {
    const incident = failureIncident("reactant-failed", "kept values do not work here", cause);
    this.report({ ganglion: this.name, ...incident });
  }

  /** @internal @throws {ClosedError} (rejects) if the plexus is closed meanwhile. */
  protected loadKept(): Promise<KeptValues> {
    this.#loading ??= import("./kept/kept-values.ts").then((code) => {
      this.checkOpen();
      return this.#startKept(code);
    });
    return this.#loading;
  }

  #startKept({ KeptValues: Loaded, CallRouter: Router, sitterOf }: typeof keptCode): KeptValues {
    if (this.#keptValues !== undefined) return this.#keptValues;
    const owner: KeptOwner = {
      origin: this.impulseOrigin,
      name: this.name,
      capable: (topic) => this.capable(topic),
      report: (incident) => this.report(incident),
      addReceptor: (neuron, receptor) => this.addReceptor(neuron, receptor, undefined),
      ledgerOf: (neuron) => this.obtainSynapse(neuron.name, neuron),
      sitter: this.#visibility === "hidden" ? undefined : sitterOf(this.#sitterParts),
    };
    this.#keptValues = new Loaded(owner, this.#obtainKeeper());
    this.callRouter = new Router(this.#callHost, this.#keptValues);
    this.#keptValues.setJoints(this.allJoints, this.#above);
    return this.#keptValues;
  }

  get #callHost(): CallHost {
    return {
      plexus: this,
      origin: this.impulseOrigin,
      patience: { timeoutMs: this.sendTimeoutMs },
      joints: () => this.allJoints,
      junction: () => this.junction,
      findCrossing: (topic) => {
        const crossing = this.synapseForArrival(topic);
        return typeof crossing === "string" ? undefined : crossing;
      },
      report: (incident) => this.report(incident),
    };
  }

  get #sitterParts(): SitterParts {
    return {
      name: this.givenName,
      tellsSchemas: this.#visibility === "full",
      joints: () => this.allJoints,
      crossings: () => this.synapses.values(),
      awaited: () => this.#waits,
      receivers: (topic) => {
        const count = this.receivers(topic);
        return count === undefined ? undefined : count - this.watchers(topic);
      },
      keptCount: (topic) => this.#keptValues?.keptCount(topic) ?? 0,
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

  /** The topic under which questions of this one are answered here; undefined if they are not. */
  protected abstract answerTopicOf(topic: string): string | undefined;

  // What plexuses say to each other.

  /** @internal */
  heard(message: Uint8Array, from: Ganglion, peer: string | undefined, topic?: string): unknown {
    return this.#hear(message, from, peer, topic);
  }

  /** While it closes, it still passes on what others say: perhaps that they close. */
  #hear(
    message: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    topic?: string,
  ): Wait {
    if (this.#keptValues !== undefined) {
      if (isCallFrame(message)) return this.callRouter?.receive(message, from, peer, topic);
      this.#keptValues.heard(message, from, peer, topic);
    } else if (!this.isClosing) {
      // A copy, because the bytes may be a part of a buffer that is used again.
      const copy = message.slice();
      void this.#withKept(() => void this.#hear(copy, from, peer, topic));
    }
    return undefined;
  }

  /** @internal */
  talkersChanged(): void {
    this.#keptValues?.peersChanged();
  }

  /** For the plexus around this one. */
  protected override get plexusTalk(): Talk {
    return new Passage("outer", this.impulseOrigin.text, (message, peer) => {
      void this.#hear(message, undefined, peer);
    });
  }

  protected override junctionChanged(): void {
    const { junction } = this;
    this.#above =
      junction?.heard &&
      new Passage("inner", this.impulseOrigin.text, (message, peer) => {
        junction.heard?.(message, this, peer);
      });
  }

  /** The plexus has other ganglia, or they take other topics. */
  protected jointsChanged(): void {
    if (this.#visibility !== "hidden") {
      for (const { talk } of this.allJoints) talk?.expect?.(networkTopic);
      const isSeen = this.allJoints.some(({ ganglion }) => ganglion.external);
      if (isSeen && !this.isClosing) this.activity.start();
    }
    this.#keptValues?.setJoints(this.allJoints, this.#above);
    if (this.#loading === undefined) this.#listen();
  }
}

function differentKeepError({ name: topic }: Neuron): UsageError {
  return new UsageError(
    `${topic} has two neurons here, one with keep: true and one with a function; give both the same keep`,
    { details: { topic } },
  );
}

/** @throws {UsageError} */
function checkKept(call: string, neuron: Neuron): void {
  checkNeuron(neuron, call);
  if (neuron.isKept) return;
  throw new UsageError(
    `${neuron.name} is not kept; give its Neuron the option keep: true, or a function that returns the key`,
    { details: { topic: neuron.name } },
  );
}
