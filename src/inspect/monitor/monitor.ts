/** Reports everything that happens on a network as one stream of events. */

import type { SchemaText } from "../../codec/schema.ts";
import { roles } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { isAnonymous } from "../../core/impulse-id.ts";
import { failureIncident } from "../../core/incident.ts";
import { type DeliveryRecorder, Receptor } from "../../core/receptor.ts";
import { roleOf } from "../../core/rights.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { StateReadiness, StateSource } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { checkPattern, isPattern, isTopic, type TopicPattern } from "../../core/topic.ts";
import { alignedDelayMs } from "../../io/aligned-delay.ts";
import { background, type ClockTimer, systemClock } from "../../io/clock.ts";
import { Pacer } from "../../io/pacer.ts";
import type { PlexusInternals } from "../../plexus/internals.ts";
import {
  type Description,
  keyOf,
  type NodeDescription,
  networkNeuron,
} from "../../plexus/network/description.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { checkFunction, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable, withUnlisted } from "../../util/checks/options.ts";
import { ClosedError, UsageError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { Network } from "../network/network.ts";
import { Variants } from "../network/variants.ts";
import { AwaitedSnapshots } from "./awaited-snapshots.ts";
import { EventQueue } from "./event-queue.ts";
import type { MonitorEvent } from "./events.ts";
import { KeptSubscriber } from "./kept-subscriber.ts";
import { KeptTopics } from "./kept-topics.ts";
import type { LogHooks } from "./log-hooks.ts";
import { Losses } from "./losses.ts";
import { MessageAges } from "./message-ages.ts";
import { type ArrivedMessage, MessageSchemas } from "./message-schemas.ts";
import { OwnTypes } from "./own-types.ts";
import { Programs } from "./programs.ts";
import { RawSender } from "./raw-sender.ts";
import { type TopicRecord, TopicTable } from "./topic-table.ts";
import { Types } from "./types.ts";

/** Options of a `Monitor`. */
export interface MonitorOptions {
  /** The topics and patterns to report. Default: all. Programs are reported in any case. */
  readonly topics?: readonly TopicPattern[] | undefined;
  /**
   * Called with each event, in order. If it returns a promise, the next call waits for that, and
   * transports that can do so slow their senders down. An error is reported as an incident.
   */
  readonly onEvent: (event: MonitorEvent) => unknown;
  /**
   * If true, the monitor is a plain subscriber, which requests no kept values and reports no gaps.
   * It requests types and programs only when a message needs a schema, or you read `network`.
   * Until then, messages that can be decoded without a schema may lack theirs.
   */
  readonly onlyMessages?: boolean | undefined;
  /** @internal If true, `network` has old counters, except during its `setCounting(true)`. */
  readonly skipsCounters?: boolean | undefined;
  /**
   * @internal The parent of the monitored plexus. If given, the monitor reads descriptions and schemas
   * there, so that the process receives them once.
   */
  readonly parent?: Plexus | undefined;
  /**
   * @internal With `onlyMessages`: a monitor of all topics that reads the descriptions of the same plexus, and
   * closes later. It compares them for both.
   */
  readonly describedBy?: Monitor | undefined;
  /** @internal If true, late messages get `ageMs`. Events may wait some seconds for that. */
  readonly measuresAges?: boolean | undefined;
  /** @internal The events wait until this resolves. */
  readonly startsAfter?: Promise<void> | undefined;
  /** @internal */
  readonly log?: LogHooks | undefined;
}

/** What the programs report about themselves and their types. */
interface Directory {
  /** Paces the comparisons of all descriptions of a type. */
  readonly comparisons: Pacer;
  readonly network: Network;
  readonly descriptions: StateSource<Description>;
  readonly programs: Programs;
  readonly types: Types;
}

/** Options of `Monitor.send` and `Monitor.withdraw`. */
export interface MonitorSendOptions {
  /** The key of the value, for a kept type with keys. It must be what `keep` returns for the value. */
  readonly key?: string | undefined;
  /**
   * The announced schema that has encoded the value. The message gets its id, so that a subscriber
   * with another version can compare the two.
   */
  readonly schema?: SchemaText | undefined;
  /** @internal How to keep the value, whatever the network describes now. */
  readonly kept?: { readonly staleAfterMs: number | undefined } | undefined;
}

const optionTable: OptionTable<MonitorOptions> = withUnlisted<OptionTable<MonitorOptions>>(
  {
    topics: "an array",
    onEvent: "a function",
    onlyMessages: "a boolean",
    skipsCounters: "a boolean",
    parent: "an object",
    describedBy: "an object",
    measuresAges: "a boolean",
    startsAfter: "an object",
    log: "an object",
  },
  "skipsCounters",
  "parent",
  "describedBy",
  "measuresAges",
  "startsAfter",
  "log",
);
const sendOptionTable: OptionTable<MonitorSendOptions> = {
  key: "a string",
  schema: "an object",
  kept: "an object",
};

const checkIntervalMs = 250;
/** For the tools that run unattended, and should cost little while idle. */
const toolCheckIntervalMs = 500;
/** Reading the drop counters takes milliseconds with thousands of topics. */
const lossIntervalMs = 1_000;
const toolLossIntervalMs = 1_750;
/** A missing message may take this long by another route. */
const reorderMs = 2_000;
/** Programs on a new transport have described themselves within this time. */
const discoveryMs = 3_000;
/** The least time between two requests for the descriptions of new senders. */
const renewalIntervalMs = 20;

/**
 * Reports the messages, kept values, types, programs and losses of a network as one stream of
 * events, without knowing any type.
 *
 * ```ts
 * const plexus = new Plexus({ ganglia, watches: "messages", visibility: "hidden" });
 * const monitor = new Monitor(plexus, { onEvent: (event) => console.log(event) });
 * await monitor.ready;
 * ```
 */
export class Monitor implements AsyncDisposable {
  /** The `sender` of the messages that the monitor's own plexus sends. */
  readonly id: string;
  /** Resolves when the monitor or its plexus has been closed, and `onEvent` has finished all events. */
  readonly closed: Promise<void>;
  /** @internal Called before the first message of each topic is reported. */
  onFirstMessage: (() => void) | undefined;
  /** @internal With `describedBy`: returns true while the consumer has no use for the messages of a topic. */
  skipsMessages: ((topic: string) => boolean) | undefined;
  readonly #closeCalled = makeLatch();
  readonly #plexus: Plexus;
  readonly #internals: PlexusInternals;
  /** The plexus that subscribes to the descriptions. */
  readonly #observer: Plexus;
  readonly #skipsCounters: boolean;
  readonly #queue: EventQueue;
  readonly #topics: TopicTable;
  readonly #schemas: MessageSchemas;
  /** The topics without wildcards whose kept values have not been requested yet. */
  readonly #named: string[];
  readonly #subscriber: KeptSubscriber;
  readonly #kept: KeptTopics;
  readonly #snapshots: AwaitedSnapshots;
  readonly #onlyMessages: boolean;
  /** With `onlyMessages`, it is opened on demand. */
  #directory: Directory | undefined;
  /** That of `describedBy`. */
  readonly #borrowedDirectory: Directory | undefined;
  readonly #ownTypes: OwnTypes;
  readonly #losses: Losses;
  readonly #ages: MessageAges | undefined;
  readonly #log: LogHooks | undefined;
  /** Created on demand. */
  #sender: RawSender | undefined;
  readonly #subscriptions: Subscription[] = [];
  readonly #startedMs = systemClock.nowMs();
  readonly #firstTransportCount: number;
  #transportCount: number;
  /** Until then, a program that appears may have been running before. */
  #discoversUntilMs = this.#startedMs + discoveryMs;
  #lossCheckMs = this.#startedMs + lossIntervalMs;
  #timer: Pick<ClockTimer, "cancel">;
  #renewal: Pick<ClockTimer, "cancel"> | undefined;
  #renewableMs = 0;
  #ready: Promise<StateReadiness> | undefined;
  #closing: Promise<void> | undefined;

  /**
   * @param plexus It may get its transports later. Closing it closes the monitor too.
   * @throws {UsageError} if an option or a pattern is malformed. @throws {ClosedError}
   */
  constructor(plexus: Plexus, options: MonitorOptions) {
    const patterns = checkedPatterns(plexus, options);
    this.closed = this.#closeCalled.opened.then(() => this.#closing);
    this.#plexus = plexus;
    this.#internals = plexus.internals;
    this.#observer = options.parent ?? plexus;
    this.#skipsCounters = options.skipsCounters === true;
    const { host } = this.#internals;
    host.checkOpen();
    const failed = (what: string, cause: unknown): void =>
      host.report(failureIncident("reactant-failed", what, cause));
    this.id = host.origin.text;
    const { onEvent, onlyMessages = false, startsAfter, log, describedBy } = options;
    this.#borrowedDirectory = describedBy && describedBy.#directory;
    this.#log = log;
    this.#onlyMessages = onlyMessages;
    const consume = (queued: MonitorEvent): unknown => {
      const event = this.#ages?.complete(queued) ?? queued;
      if (event.kind === "message" && !event.isFetched) this.#sender?.observe(event);
      else if (event.kind === "status") this.#sender?.observeStatus(event);
      return onEvent(event.kind === "message" ? this.#schemas.complete(event) : event);
    };
    const queue = new EventQueue(consume, (cause) => failed("onEvent failed", cause));
    const topics = new TopicTable(patterns);
    this.#queue = queue;
    this.#topics = topics;
    if (startsAfter !== undefined) queue.pause(startsAfter);
    const programs = (): Programs | undefined => this.#directory?.programs;
    if (options.measuresAges) this.#ages = new MessageAges(queue, log, programs);
    const schemas = new MessageSchemas({
      id: this.id,
      control: this.#observer.internals.control,
      queue,
      topics,
      onlyMessages,
      programs,
    });
    this.#schemas = schemas;
    this.#named = patterns.filter((pattern) => !isPattern(pattern));
    this.#firstTransportCount = this.#transportCount = this.#countTransports();
    this.#losses = new Losses(plexus, topics, queue, log);
    const subscriber = new KeptSubscriber((message) => {
      if (kept.find(message.topic) === undefined) return;
      this.#losses.controlReceived(message);
      this.#snapshots.controlReceived(message.topic, message.from);
      // A sender that has restored its values may send no message.
      if (message.kind === "told") this.#requestDescription(message.from);
      else this.#ages?.addHeartbeat(message);
    });
    const isForLog = log !== undefined;
    const kept = new KeptTopics({ subscriber, queue, schemas, topics, isForLog }, failed);
    this.#subscriber = subscriber;
    this.#kept = kept;
    this.#snapshots = new AwaitedSnapshots(subscriber, queue);
    this.#ownTypes = new OwnTypes({ internals: this.#internals, queue, schemas, topics, kept });
    this.#timer = background.startTimer(checkIntervalMs, () => this.#check());
    if (onlyMessages) kept.close();
    else {
      plexus.infuse(subscriber);
      this.#openDirectory();
    }
    try {
      for (const [index, pattern] of patterns.entries()) {
        const receptor = new DirectReceptor((impulse) => this.#received(impulse, index));
        receptor.role = roles.observer;
        this.#subscriptions.push(plexus.subscribeReceptor(pattern, receptor));
      }
      this.#noticeTransports();
    } catch (cause) {
      void this.close();
      throw cause;
    }
    if (onlyMessages) void this.#subscriptions[0]?.ended.then(() => this.close());
  }

  /** @internal For payloads that reach a tool by another way than the events. */
  get schemas(): MessageSchemas {
    return this.#schemas;
  }

  /** @internal For a log, which adds events of its own. */
  get queue(): EventQueue {
    return this.#queue;
  }

  /** @internal How long ago a program started, if it has described itself. */
  uptimeOf(id: string): number | undefined {
    return this.#directory?.programs.uptimeOf(id);
  }

  /** @internal Requests the kept values of a type that no running program need describe. */
  subscribeKept(topic: string, hasKeys?: boolean): void {
    if (this.#kept.find(topic) === undefined) this.#kept.subscribe(topic, hasKeys);
  }

  /** @internal Calls `onEnd` after the events of a sender's whole snapshot, if that ever arrives. */
  afterSnapshot(topic: string, sender: string, onEnd: () => void): void {
    this.#snapshots.add(topic, sender, onEnd);
  }

  /** @internal The programs and types as they are now. */
  get network(): Network {
    return (this.#directory ?? this.#openDirectory()).network;
  }

  /**
   * Resolves when the subscriptions are in effect, and the programs, types and kept values that
   * exist have been reported. Read it after the plexus has got its transports.
   * Rejects if the monitor is closed first.
   */
  get ready(): Promise<StateReadiness> {
    if (this.#ready === undefined) {
      this.#ready = this.#whenReady();
      // As with a `State`, closing must not cause an unhandled rejection.
      this.#ready.catch(() => {});
    }
    return this.#ready;
  }

  /**
   * Sends an encoded value through the plexus. The plexus keeps it, as a program with the type's
   * neuron would, if it has a key or the network describes its type as kept. It withdraws the value
   * when the monitor reports one from another sender for that key.
   * @throws {UsageError} (rejects) if the key is missing for a type with keys, or given for another.
   * @throws {ClosedError} (rejects) as `transmitRaw` does.
   */
  async send(topic: string, payload: Uint8Array, options: MonitorSendOptions = {}): Promise<void> {
    checkOptions("send", options, sendOptionTable);
    this.#checkOpen();
    await this.sender.send(topic, payload, options);
  }

  /** @internal */
  get sender(): RawSender {
    const [plexus, queue, kept] = [this.#plexus, this.#queue, this.#kept];
    this.#sender ??= new RawSender({ plexus, network: this.network, queue, kept });
    return this.#sender;
  }

  /**
   * Withdraws a kept value that was sent with `send`.
   * @returns False if there is none, as after another sender has replaced it.
   * @throws {ClosedError}
   */
  withdraw(topic: string, options: MonitorSendOptions = {}): boolean {
    checkOptions("withdraw", options, sendOptionTable);
    this.#checkOpen();
    return this.sender.withdraw(topic, options.key);
  }

  /** The present, by the clock of the events. It follows the steps of the system's clock. */
  get nowMs(): number {
    return this.#queue.nowMs();
  }

  /** Stops monitoring, and leaves the plexus open. Resolves when `onEvent` has finished all events. */
  close(): Promise<void> {
    // Deferred, because `onEvent` may call this while other events are being reported.
    this.#closing ??= Promise.resolve().then(() => this.#close());
    this.#closeCalled.open();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #openDirectory(): Directory {
    this.#checkOpen();
    this.#directory = this.#borrowedDirectory ?? this.#createDirectory();
    this.#directory.types.addReader(this.#schemas);
    return this.#directory;
  }

  #createDirectory(): Directory {
    const network = new Network(this.#observer, { skipsCounters: this.#skipsCounters });
    const descriptions = this.#observer.state(networkNeuron).source;
    const types = new Types(this.#queue, descriptions);
    const programs = new Programs(this.#queue, (node) => this.#wasRunning(node));
    const comparisons = new Pacer(
      (key) => {
        if (this.#closing !== undefined) return;
        this.#described(key, directory);
        types.endWaits();
      },
      (key) => descriptions.countOf?.(key) ?? 0,
    );
    const directory: Directory = { network, descriptions, programs, types, comparisons };
    const variants = new Variants(descriptions);
    const watch = descriptions.watch((key, senders) => {
      if (key === keyOf.node) programs.compare(descriptions, senders);
      const topic = this.#describedTopicOf(key);
      if (topic !== undefined) {
        // One more or one less of a known variant changes nothing about the others.
        const isNews = variants.update(topic, senders);
        if (senders === undefined || (isNews && comparisons.admit(key)))
          this.#described(key, directory);
        else this.#sendersDescribed(topic, senders, directory);
      }
      types.endWaits();
    });
    void watch.ended.then(() => {
      // A plexus does not receive its own close notice.
      const { host } = this.#observer.internals;
      if (this.#observer !== this.#plexus && host.isClosing()) programs.closed(host.origin.text);
      this.#schemas.close();
      return this.close();
    });
    // Programs that appear after the first replies have joined, whether or not `ready` is read.
    if (this.#countTransports() > 0) this.#endDiscoveryAfter(network.ready);
    return directory;
  }

  async #close(): Promise<void> {
    this.#timer.cancel();
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
    this.#kept.close();
    if (this.#borrowedDirectory !== undefined) this.#schemas.close();
    // The last messages may still need descriptions.
    const { pausesEnded } = this.#queue;
    if (pausesEnded !== undefined) await pausesEnded;
    this.#renewal?.cancel();
    this.#directory?.types.removeReader(this.#schemas);
    if (this.#borrowedDirectory === undefined) {
      this.#directory?.comparisons.cancel();
      this.#directory?.descriptions.close();
      this.#directory?.network.close();
    }
    this.#losses.check(systemClock.nowMs() - checkIntervalMs, true);
    await this.#subscriber.close();
    await this.#queue.idle();
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError("the monitor was closed");
  }

  async #whenReady(): Promise<StateReadiness> {
    const described = this.#whenDescribed();
    this.#endDiscoveryAfter(described);
    const [network] = await Promise.all([
      described,
      ...this.#subscriptions.map(({ ready }) => ready),
    ]);
    this.#checkOpen();
    this.#directory?.comparisons.flush();
    this.#ownTypes.check();
    const all = [network, ...(await this.#kept.ready())];
    await this.#queue.idle();
    this.#checkOpen();
    return {
      isComplete: all.every(({ isComplete }) => isComplete),
      missingCount: Math.max(...all.map(({ missingCount }) => missingCount)),
    };
  }

  async #whenDescribed(): Promise<StateReadiness> {
    if (this.#onlyMessages) return { isComplete: false, missingCount: 0 };
    const first = await this.network.ready;
    if (this.#countTransports() === this.#firstTransportCount) return first;
    // The first request may have preceded the transports. The replies to a second one arrive after
    // the descriptions that the programs have sent since.
    const second = new Network(this.#subscriber, { skipsCounters: this.#skipsCounters });
    try {
      return await second.ready;
    } finally {
      second.close();
    }
  }

  #received(impulse: Impulse, patternIndex: number): Wait {
    if (this.skipsMessages?.(impulse.topic) && !this.#sender?.observes(impulse.topic))
      return undefined;
    const { topic, label, call, key, sentNeuron, receipt, sentAtMs, heldAtMs, delivery } = impulse;
    const record = this.#topics.obtain(topic);
    if (record.patternIndex !== patternIndex) return undefined;
    if (!record.hasMessages) this.onFirstMessage?.();
    record.hasMessages = true;
    if (record.needsSchema && this.#directory === undefined && this.#closing === undefined) {
      this.#openDirectory();
    }
    const isOwn = impulse.source === undefined && (label === undefined || label.hops === 0);
    const synapse = isOwn ? this.#internals.synapses.find(topic) : undefined;
    if (synapse !== undefined) this.#ownTypes.sent(synapse);
    const kept = key === undefined ? this.#kept.find(topic) : this.#kept.obtain(topic);
    const sequence = label && this.#topics.sequenceOf(record, label);
    const sender = sequence?.sender ?? (isOwn ? this.id : undefined);
    const timeMs = this.#queue.nowMs();
    // From the same reading of the clock, so that a pause in between cannot move the send time.
    const ageMs = heldAtMs === undefined ? undefined : this.#queue.readMs - heldAtMs;
    const isForeign = impulse.cameWithoutId || isAnonymous(label);
    if (sequence?.last === -1 && !isForeign) this.#requestDescription(sequence.sender);
    if (call !== undefined) record.hasCalls = true;
    if (sequence !== undefined && key !== undefined) sequence.isKept = true;
    const isNew = kept?.isOvertaken(impulse, sender) !== true;
    const deferredMs = receipt && this.#log?.deferAck(receipt);
    const storedAtMs = deferredMs ?? delivery?.storedAt?.getTime();
    // A stream's backlog may follow a snapshot, and its redeliveries follow newer messages.
    const isPast =
      deferredMs !== undefined && (!isNew || kept?.isReplaced(impulse, sender) === true);
    const olderThan = isNew && !isPast ? kept?.record(impulse, sender) : undefined;
    if (
      label !== undefined &&
      sequence?.add(label.sequence, this.#queue.readMs) === true &&
      !this.#onlyMessages
    ) {
      this.#losses.gapOpened(record, sequence);
      this.#explainGap(record, sequence.sender);
    }
    if (!isNew && !isPast) return undefined;
    const event: ArrivedMessage = {
      kind: "message",
      timeMs,
      topic,
      payload: impulse.bytes,
      // The id of a non-plexo client's message may have been assigned here, or by a bridge.
      sender: isForeign ? undefined : sender,
      sequence: isForeign ? undefined : label?.sequence,
      key,
      sentAtMs,
      olderThan,
      storedAtMs,
      role: roleOf(impulse),
      schemaId: impulse.schemaId,
      // An in-process sender may be hidden.
      schema: sentNeuron && identityOf(sentNeuron.codec).schema,
      // Last, because V8 adds the members after a spread slowly.
      ...(ageMs !== undefined && { ageMs }),
    };
    if ((delivery?.service ?? delivery?.cause) !== undefined) {
      Object.assign(event, { deadLetter: delivery });
    }
    if (heldAtMs === undefined) this.#ages?.addMessage(event);
    if (deferredMs === undefined) this.#schemas.reportMessage(event);
    else
      this.#schemas.reportMessage({
        ...event,
        isUnacknowledged: true,
        isFetched: isPast || undefined,
      });
    return this.#queue.wait;
  }

  /**
   * Behind a broker, a new sender whose query was lost would learn of this monitor only
   * from its next renewal.
   */
  #requestDescription(sender: string): void {
    if (sender === this.id || this.#directory?.programs.hasAll([sender]) !== false) return;
    const router = this.#observer.internals.control.services?.router;
    if (router?.renewAt(networkNeuron.name, sender) || this.#renewal !== undefined) return;
    this.#renewal = background.startTimer(this.#renewableMs - systemClock.nowMs(), () => {
      this.#renewal = undefined;
      this.#renewableMs = systemClock.nowMs() + renewalIntervalMs;
      this.#observer.internals.control.services?.router.renew(networkNeuron.name);
    });
  }

  /** A sender that does not describe itself may keep values, and have withdrawn one. */
  #explainGap({ topic, hasCalls }: TopicRecord, sender: string): void {
    if (hasCalls || this.#kept.find(topic) !== undefined) return;
    if (this.#directory?.types.isDescribedBy(topic, sender) === false) this.#kept.subscribe(topic);
  }

  /** The topic of a key of the descriptions, if the key has the type or schema of a monitored one. */
  #describedTopicOf(key: string): string | undefined {
    const [topic = ""] = key.split(" ");
    if (key !== keyOf.type(topic) && key !== keyOf.schema(topic)) return undefined;
    const isKnown = this.#topics.find(topic) !== undefined;
    return isKnown || (isTopic(topic) && this.#topics.isMonitored(topic)) ? topic : undefined;
  }

  /** The part of `#described` that concerns only these senders. It never waits: messages need their schemas. */
  #sendersDescribed(topic: string, senders: ReadonlySet<string>, directory: Directory): void {
    const { descriptions, programs, types } = directory;
    if (!programs.hasAll(senders)) programs.compare(descriptions, senders);
    for (const sender of senders) {
      const description = types.compareSender(topic, sender);
      if (description === undefined) continue;
      this.#kept.senderDescribed(topic, sender, description);
      const { historyMs } = description;
      if (historyMs !== undefined) this.#log?.historyDescribed(topic, sender, historyMs);
    }
  }

  #described(key: string, { descriptions: source, programs, types }: Directory): void {
    const topic = this.#describedTopicOf(key);
    if (topic === undefined) return;
    const descriptions = types.descriptionsOf(topic);
    // A program describes its types before itself, but its name should be known first.
    if (!programs.hasAll(descriptions.keys())) {
      programs.compare(source);
    }
    for (const [sender, { historyMs }] of descriptions) {
      if (historyMs !== undefined) this.#log?.historyDescribed(topic, sender, historyMs);
    }
    types.compare(topic, descriptions);
    this.#kept.described(topic, descriptions);
    const record = this.#topics.obtain(topic);
    for (const { answerTopic } of descriptions.values()) {
      if (answerTopic === undefined) continue;
      record.hasCalls = true;
      if (this.#topics.isMonitored(answerTopic)) this.#topics.obtain(answerTopic).hasCalls = true;
    }
  }

  #check(): void {
    const delayMs = this.#skipsCounters ? toolCheckIntervalMs : checkIntervalMs;
    this.#timer = background.startTimer(alignedDelayMs(delayMs), () => this.#check());
    this.#queue.calibrate();
    this.#noticeTransports();
    this.#ownTypes.check();
    this.#kept.settle();
    this.#snapshots.check();
    const nowMs = systemClock.nowMs();
    // While a transport is paused, what explains a gap may be waiting unread.
    const isPaused = this.#internals.host.ganglia().some(({ control }) => control?.isHeld);
    if (nowMs < this.#lossCheckMs) return;
    this.#lossCheckMs = nowMs + (this.#skipsCounters ? toolLossIntervalMs : lossIntervalMs);
    this.#losses.check(nowMs - (isPaused ? 10 : 1) * reorderMs);
  }

  #countTransports(): number {
    const ganglia = this.#internals.host.ganglia();
    return ganglia.filter(({ ganglion }) => !(ganglion instanceof KeptSubscriber)).length;
  }

  #noticeTransports(): void {
    const count = this.#countTransports();
    if (count > this.#transportCount) {
      this.#discoversUntilMs = systemClock.nowMs() + discoveryMs;
      this.#subscriber.transportAdded();
    }
    this.#transportCount = count;
    if (count > 0) this.#subscribeNamed();
  }

  /**
   * Hidden senders and servers do not describe their types. This waits for a transport, so that the
   * snapshots of live senders precede the values that a server has stored.
   */
  #subscribeNamed(): void {
    for (const topic of this.#named.splice(0)) this.subscribeKept(topic);
  }

  #endDiscoveryAfter(described: Promise<unknown>): void {
    this.#noticeTransports();
    const count = this.#transportCount;
    this.#discoversUntilMs = Number.POSITIVE_INFINITY;
    const end = (): void => {
      this.#noticeTransports();
      if (count === this.#transportCount) this.#discoversUntilMs = 0;
    };
    described.then(end, end);
  }

  #wasRunning({ clockMs: uptimeMs = Number.POSITIVE_INFINITY }: NodeDescription): boolean {
    this.#noticeTransports();
    const nowMs = systemClock.nowMs();
    return nowMs < this.#discoversUntilMs && uptimeMs > nowMs - this.#startedMs;
  }
}

/** Has no queue, so that messages and other events stay in one order, in the monitor's queue. */
class DirectReceptor extends Receptor {
  readonly #receive: (impulse: Impulse) => Wait;

  constructor(receive: (impulse: Impulse) => Wait) {
    super(undefined, () => {}, {});
    this.#receive = receive;
  }

  override take(_payload: unknown, impulse: Impulse, recorder: DeliveryRecorder): Wait {
    recorder.delivered += 1;
    return this.#receive(impulse);
  }
}

function checkedPatterns(plexus: Plexus, options: MonitorOptions): readonly TopicPattern[] {
  if (!(plexus instanceof Plexus)) {
    throw wrongArgument("the first argument of Monitor", plexus, "a Plexus");
  }
  checkOptions("Monitor", options, optionTable);
  checkFunction("the option onEvent of Monitor", options.onEvent);
  const { topics = [">"] } = options;
  if (topics.length === 0) {
    throw new UsageError("the option topics of Monitor is empty; leave it out to monitor all");
  }
  for (const topic of topics) {
    if (typeof topic !== "string")
      throw wrongArgument("a topic given to Monitor", topic, "a string");
    checkPattern(topic);
  }
  return [...topics];
}
