/** Compares the kept values of one topic with what has been reported, and reports the differences. */
import type { Impulse } from "../../core/impulse.ts";
import { originOfText } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SourceEntry, StateReadiness, StateSource } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { durableIdOf } from "../../plexus/kept/store.ts";
import type { Doubts, ValueDetails } from "../../protocol/kept/viewed-value.ts";
import type { EventQueue } from "./event-queue.ts";
import type { StatusEvent } from "./events.ts";
import { type KeptSubscriber, ReportedValue } from "./kept-subscriber.ts";
import { rawNeuron } from "./raw-neuron.ts";
import type { TopicTable } from "./topic-table.ts";

export interface KeptTopicOwner {
  readonly subscriber: KeptSubscriber;
  readonly queue: EventQueue;
  readonly topics: TopicTable;
}

/** The entries of senders have `sequence`, those of servers `impulse`. */
type Entry = SourceEntry<Uint8Array> & {
  readonly sequence?: number;
  readonly impulse?: Impulse;
  readonly doubts?: Doubts;
  readonly details?: ValueDetails | undefined;
};

/** What was last reported about one sender's value of a key. */
interface Reported {
  /** Where the state has it. For values without a key, this may be a stand-in. */
  stateKey: string;
  sequence: number;
  isSnapshot: boolean;
  status: StatusEvent["status"];
  /** False until the state has had this value. */
  isConfirmed: boolean;
  /** Since when the state has disagreed with an unconfirmed value. */
  disputedMs: number | undefined;
  /** The state forgets it with the sender's last value. */
  senderName?: string | undefined;
  /** The id of the original message, if a restarted sender has restored the value. */
  durableId?: string | undefined;
}

/** As many as a replica holds. */
const keysMax = 100_000;
/** A snapshot can overtake messages, and come in parts. It has this long to agree with them. */
const disputeMs = 1_000;
/** Begins the keys in the state of snapshot values that came without one. */
const standInPrefix = "\0\0";

export class KeptTopic {
  /** False if the type is known to have one value per sender. */
  mayHaveKeys = true;
  /** True if a sender describes the type as having keys. */
  isKeyed = false;
  #hasHadKey = false;
  #hasHadStandIn = false;
  readonly #topic: string;
  readonly #owner: KeptTopicOwner;
  readonly #neuron: Neuron<Uint8Array>;
  readonly #source: StateSource<Uint8Array>;
  /** By key, which is "" for all values without one, and by sender. */
  readonly #reported = new Map<string, Map<string | undefined, Reported>>();
  readonly #reportedSnapshots = new WeakSet<Uint8Array>();
  /** Keys of the state that have to be compared again, although they may not change. */
  #unsettled = new Set<string>();
  #standInCount = 0;

  /** Subscribes. @throws {UsageError} if the topic is malformed. @throws {ClosedError} */
  constructor(topic: string, owner: KeptTopicOwner) {
    this.#topic = topic;
    this.#owner = owner;
    // Encrypted types and earlier versions send no keys. Their snapshot values must not replace
    // each other.
    const keep = (): string =>
      this.mayHaveKeys ? `${standInPrefix}${this.#standInCount++ % keysMax}` : "";
    // A server's client may reuse its buffer.
    const decode = (bytes: Uint8Array): Uint8Array =>
      bytes instanceof ReportedValue ? bytes : new Uint8Array(bytes);
    this.#neuron = rawNeuron(topic, { keep, usesSentKeys: true }, decode);
    this.#source = owner.subscriber.state(this.#neuron).source;
    this.#source.watch((key) => this.#compare(key));
  }

  get ready(): Promise<StateReadiness> {
    return this.#source.ready;
  }

  /** Records the last message of each sender that was reported before the subscription began. */
  recordEarlier(): void {
    for (const { sender, last } of this.#owner.topics.obtain(this.#topic).sequences.values()) {
      if (last < 0) continue;
      this.#remember("", "", sender, last, false);
      if (this.#awaitsKeys) continue;
      const label = { ...originOfText(sender), sequence: last, hops: 1 };
      this.#owner.subscriber.record(this.#neuron, label, { key: "" });
    }
  }

  /** Records a message. @returns False if a snapshot has overtaken it, and has reported its value. */
  record(impulse: Impulse, sender: string | undefined): boolean {
    const { label, key = "", sentAtMs, staleAfterMs, delivery, isReplayed, isBacklog } = impulse;
    let isNew = true;
    if (label !== undefined) {
      const last = this.#reported.get(key)?.get(sender);
      isNew = last?.isSnapshot !== true || last.sequence !== label.sequence;
      if (isNew) this.#remember(key, key, sender, label.sequence, false);
    }
    if (key !== "") this.#hasHadKey = true;
    else if (label !== undefined && this.#awaitsKeys) return isNew;
    const { version } = impulse;
    const metadata = { key, version, sentAtMs, staleAfterMs, delivery, isReplayed, isBacklog };
    if (isNew)
      this.#owner.subscriber.record(this.#neuron, label, metadata, key ? impulse.bytes : undefined);
    return isNew;
  }

  /**
   * Multicast leaves the key out of a message while a receiver may not understand it. The state must
   * miss such a message, so that it requests the value, which then comes with its key.
   */
  get #awaitsKeys(): boolean {
    return (this.isKeyed || this.#hasHadKey) && !this.#hasHadStandIn;
  }

  /** Compares the keys whose messages the state has ignored. Call it regularly. */
  settle(): void {
    if (this.#unsettled.size === 0 || this.#source.isPending === true) return;
    const keys = this.#unsettled;
    this.#unsettled = new Set();
    for (const key of keys) this.#compare(key);
  }

  close(): void {
    this.#source.close();
  }

  #remember(
    key: string,
    stateKey: string,
    sender: string | undefined,
    sequence: number,
    isSnapshot: boolean,
  ): void {
    let bySender = this.#reported.get(key);
    if (bySender === undefined) {
      if (this.#reported.size >= keysMax) return;
      this.#reported.set(key, (bySender = new Map<string | undefined, Reported>()));
    }
    const status = "fresh";
    const doubt = { isConfirmed: isSnapshot, disputedMs: undefined };
    const senderName = bySender.get(sender)?.senderName;
    bySender.set(sender, { stateKey, sequence, isSnapshot, status, ...doubt, senderName });
    if (!isSnapshot) this.#unsettled.add(stateKey);
  }

  #compare(stateKey: string): void {
    const key = stateKey.startsWith(standInPrefix) ? "" : stateKey;
    if (key !== stateKey) this.#hasHadStandIn = true;
    else if (key !== "") this.#hasHadKey = true;
    const entries: readonly Entry[] = this.#source.all(stateKey);
    for (const entry of entries) this.#compareEntry(key, entry);
    const bySender = this.#reported.get(key);
    for (const [sender, reported] of bySender ?? []) {
      if (reported.stateKey !== stateKey || entries.some((each) => each.sender === sender))
        continue;
      if (!reported.isConfirmed && this.#isDisputed(reported)) continue;
      if (!reported.isConfirmed && key === "" && this.isKeyed && !this.#hasHadKey) {
        // It may be a value of an encrypted type that has yet to come in a snapshot.
        this.#unsettled.add(stateKey);
        continue;
      }
      bySender?.delete(sender);
      if (bySender?.size === 0) this.#reported.delete(key);
      // The values of a restarted program replace the stale ones of its predecessor.
      const isReplaced = reported.status !== "fresh" && entries.length > 0;
      if (!isReplaced) this.#reportStatus(key, sender, reported, "withdrawn", undefined);
    }
  }

  #compareEntry(key: string, entry: Entry): void {
    const { key: stateKey, value, sender, stale } = entry;
    const sequence = entry.sequence ?? entry.impulse?.label?.sequence ?? 0;
    let reported = this.#reported.get(key)?.get(sender);
    if (value instanceof ReportedValue) {
      if (reported?.stateKey !== stateKey || reported.sequence > sequence) return;
    } else if (this.#reportedSnapshots.has(value)) {
      if (reported === undefined || reported.sequence > sequence) return;
      if (reported.sequence < sequence) {
        // An older message was reported after this value. The newer ones normally follow.
        if (this.#isDisputed(reported)) return;
        this.#reportSnapshot(key, entry, sequence);
      } else if (reported.stateKey !== stateKey) return;
    } else {
      // An adapter that has just started knows less than what has been reported.
      if (entry.details?.isStored && entry.doubts?.replaced) return;
      this.#reportedSnapshots.add(value);
      const isLast = reported === undefined || reported.sequence <= sequence;
      const isKnown = this.#isKnown(key, entry, sequence, reported);
      if (!isKnown) this.#reportSnapshot(key, entry, sequence, isLast);
      else if (isLast && reported !== undefined) reported.stateKey = stateKey;
      if (!isLast) return;
    }
    reported = this.#reported.get(key)?.get(sender);
    if (reported === undefined) return;
    reported.isConfirmed = true;
    reported.durableId = entry.details?.durableId;
    reported.senderName = this.#source.nameOf(sender) ?? reported.senderName;
    const status = stale?.reason ?? "fresh";
    if (status !== reported.status)
      this.#reportStatus(key, sender, reported, status, stale?.sinceMs);
  }

  /** Whether a snapshot value, or a newer one of its key, has been reported as a message. */
  #isKnown(key: string, entry: Entry, sequence: number, reported: Reported | undefined): boolean {
    const { sender } = entry;
    if (sender === undefined || reported === undefined) return false;
    if (key === entry.key) return reported.sequence >= sequence;
    return this.#owner.topics.sequenceOfSender(this.#topic, sender).has(sequence);
  }

  /** True until the state has disagreed with a message for `disputeMs`. */
  #isDisputed(reported: Reported): boolean {
    const nowMs = systemClock.nowMs();
    reported.disputedMs ??= nowMs;
    if (nowMs >= reported.disputedMs + disputeMs) return false;
    this.#unsettled.add(reported.stateKey);
    return true;
  }

  #reportSnapshot(key: string, entry: Entry, sequence: number, isLast = true): void {
    const { queue } = this.#owner;
    const { value: payload, sender, details, stale } = entry;
    const isRestored = this.#isRestored(key, entry);
    if (isLast) this.#remember(key, entry.key, sender, sequence, true);
    queue.push({
      kind: "message",
      timeMs: queue.nowMs(),
      topic: this.#topic,
      payload,
      sender,
      sequence: sender === undefined ? undefined : sequence,
      key: key === "" ? undefined : key,
      sentAtMs: details?.sentAtMs,
      role: "snapshot",
      stale: stale && { reason: stale.reason, sinceMs: queue.fromWallMs(stale.sinceMs) },
      isStored: stale?.reason === "restored" || details?.isStored === true || undefined,
      isRestored: isRestored || undefined,
      senderName: this.#source.nameOf(sender),
    });
  }

  /** Whether a value has been reported for the predecessor of its sender, and not just a server. */
  #isRestored(key: string, { details }: Entry): boolean {
    if (details?.durableId === undefined) return false;
    return [...(this.#reported.get(key) ?? [])].some(
      ([sender, { status, durableId, sequence }]) =>
        status !== "restored" && (durableId ?? durableIdOf(sender, sequence)) === details.durableId,
    );
  }

  #reportStatus(
    key: string,
    sender: string | undefined,
    reported: Reported,
    status: StatusEvent["status"],
    wallMs: number | undefined,
  ): void {
    const { queue, topics } = this.#owner;
    const topic = this.#topic;
    // A sender that keeps nothing sends no heartbeats, so the state soon takes it for silent.
    const isKept =
      key !== "" ||
      reported.isSnapshot ||
      (sender !== undefined && topics.sequenceOfSender(topic, sender).isKept);
    if (!isKept) return;
    reported.status = status;
    const sinceMs = wallMs === undefined ? undefined : queue.fromWallMs(wallMs);
    const timeMs = queue.nowMs();
    const isSuperseded =
      key === ""
        ? status === "withdrawn" && !reported.isConfirmed && this.#awaitsKeys
        : wallMs !== undefined && this.#source.all(key).some(({ isStale }) => !isStale);
    queue.push({
      kind: "status",
      timeMs,
      topic,
      key: key === "" ? undefined : key,
      sender,
      status,
      sinceMs,
      sequence: sender === undefined ? undefined : reported.sequence,
      senderName: this.#source.nameOf(sender) ?? reported.senderName,
      isSuperseded: isSuperseded || undefined,
    });
  }
}
