/** Compares the kept values of one topic with what has been reported, and reports the differences. */

import { Impulse } from "../../core/impulse.ts";
import { originOfText } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SourceEntry, StateReadiness, StateSource } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { durableIdOf } from "../../plexus/kept/store.ts";
import type { Doubts, ValueDetails } from "../../protocol/kept/viewed-value.ts";
import type { EventQueue } from "./event-queue.ts";
import type { StatusEvent } from "./events.ts";
import { type KeptSubscriber, ReportedValue, reportedValueOf } from "./kept-subscriber.ts";
import type { MessageSchemas } from "./message-schemas.ts";
import { concernsSender, type OrderedValues, placeValue } from "./order.ts";
import { rawNeuron } from "./raw-neuron.ts";
import type { TopicTable } from "./topic-table.ts";

export interface KeptTopicOwner {
  readonly subscriber: KeptSubscriber;
  readonly queue: EventQueue;
  readonly schemas: MessageSchemas;
  readonly topics: TopicTable;
  /** If true, snapshots have `ageMs`. */
  readonly isForLog: boolean;
}

/** The entries of senders have `sequence`, those of servers `impulse`. */
type Entry = SourceEntry<Uint8Array> & {
  readonly impulse?: Impulse;
  readonly doubts?: Doubts;
  readonly details?: ValueDetails | undefined;
};

/** What was last reported about one sender's value of a key. */
class Reported {
  /** Where the state has it. For values without a key, this may be a stand-in. */
  stateKey = "";
  sequence = 0;
  isSnapshot = false;
  status: StatusEvent["status"] = "fresh";
  /** False until the state has had this value. */
  isConfirmed = false;
  /** Since when the state has disagreed with an unconfirmed value. */
  disputedMs: number | undefined;
  /** True if consumers have dropped it without an event; see `concernsSender`. */
  hasYielded = false;
  /** The state forgets it with the sender's last value. */
  senderName: string | undefined;
  /** The id of the original message, if a restarted sender has restored the value. */
  durableId: string | undefined;

  /** What the state has got for the last message. */
  value: ReportedValue | undefined;

  /** Updates it in place, because this runs for each message. */
  setValue(stateKey: string, sequence: number, isSnapshot: boolean): void {
    this.stateKey = stateKey;
    this.sequence = sequence;
    this.isSnapshot = isSnapshot;
    this.status = "fresh";
    this.isConfirmed = isSnapshot;
    this.disputedMs = undefined;
    this.hasYielded = false;
    this.durableId = undefined;
  }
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
  /** By key, which is "" for all values without one, in the order that consumers know. */
  readonly #reported = new Map<string, OrderedValues<Reported>>();
  readonly #reportedSnapshots = new WeakSet<Uint8Array>();
  /** Keys of the state that have to be compared again, although they may not change. */
  #unsettled = new Set<string>();
  #standInCount = 0;

  /** Subscribes. @throws {UsageError} if the topic is malformed. @throws {ClosedError} */
  constructor(topic: string, owner: KeptTopicOwner) {
    this.#topic = topic;
    this.#owner = owner;
    // Encrypted types send no keys. Their snapshot values must not replace each other.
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
      this.#remember("", "", sender, last, false, undefined);
      if (this.#awaitsKeys) continue;
      const label = { ...originOfText(sender), sequence: last, hops: 1 };
      const value = reportedValueOf();
      const impulse = Impulse.ofBytes(this.#topic, value, undefined, label);
      this.#owner.subscriber.record(this.#neuron, impulse, value);
    }
  }

  /** Whether a snapshot has overtaken a message, and has reported its value. */
  isOvertaken({ key = "", label }: Impulse, sender: string | undefined): boolean {
    if (label === undefined) return false;
    const last = this.#reported.get(key)?.get(sender);
    return last?.isSnapshot === true && last.sequence === label.sequence;
  }

  /** Whether a later value of the same key and sender has been reported. */
  isReplaced({ key = "", label }: Impulse, sender: string | undefined): boolean {
    const last = this.#reported.get(key)?.get(sender);
    return label !== undefined && last !== undefined && last.sequence > label.sequence;
  }

  /** Records a message that is about to be reported. @returns The `olderThan` of its event. */
  record(impulse: Impulse, sender: string | undefined): string | undefined {
    const { label, key = "" } = impulse;
    if (key !== "") this.#hasHadKey = true;
    const last = label && this.#reported.get(key)?.get(sender);
    // The state ignores an overtaken message, and keeps the value that it has.
    const reusable = last && last.sequence < label.sequence ? last.value : undefined;
    const value = reportedValueOf(key === "" ? undefined : impulse.bytes, reusable);
    if (key !== "" || label === undefined || !this.#awaitsKeys) {
      this.#owner.subscriber.record(this.#neuron, impulse, value);
    }
    if (label === undefined) return undefined;
    const olderThan = this.#olderThan(key, key, sender);
    const reported = this.#remember(key, key, sender, label.sequence, false, olderThan);
    if (reported !== undefined) reported.value = value;
    return olderThan;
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
    if (this.#unsettled.size === 0) return;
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
    olderThan: string | undefined,
  ): Reported | undefined {
    let bySender = this.#reported.get(key);
    if (bySender === undefined) {
      if (this.#reported.size >= keysMax) return undefined;
      this.#reported.set(key, (bySender = new Map<string | undefined, Reported>()));
    }
    const before = bySender.get(sender);
    const reported = before ?? new Reported();
    reported.setValue(stateKey, sequence, isSnapshot);
    if (before === undefined || bySender.size > 1)
      placeValue(bySender, sender, reported, olderThan);
    if (!isSnapshot) this.#unsettled.add(stateKey);
    if (before !== undefined) return reported;
    for (const older of bySender.values()) {
      if (older === reported) break;
      older.hasYielded = concernsSender(older.status);
    }
    return reported;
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
      if (!reported.hasYielded) this.#reportStatus(key, sender, reported, "withdrawn", undefined);
    }
    if (bySender !== undefined && entries.length > 1) this.#compareOrder(key, entries, bySender);
  }

  /** The ages in snapshots can overrule the versions by which the state has ordered two values. */
  #compareOrder(key: string, entries: readonly Entry[], bySender: OrderedValues<Reported>): void {
    const positions = new Map(Array.from(bySender.keys(), (sender, index) => [sender, index]));
    let newerSender = "";
    let newerPosition = Number.POSITIVE_INFINITY;
    for (const { key: stateKey, sender, stale } of entries.toReversed()) {
      const reported = bySender.get(sender);
      if (reported?.stateKey !== stateKey || reported.hasYielded) continue;
      const position = positions.get(sender) ?? 0;
      if (position > newerPosition) {
        placeValue(bySender, sender, reported, newerSender);
        this.#reportStatus(key, sender, reported, reported.status, stale?.sinceMs, newerSender);
      } else newerPosition = position;
      newerSender = sender ?? "";
    }
  }

  /** The sender of the next newer value in the state, among those that consumers know. */
  #olderThan(key: string, stateKey: string, sender: string | undefined): string | undefined {
    const entries = this.#source.all(stateKey);
    if (entries.length < 2) return undefined;
    const position = entries.findLastIndex((each) => each.sender === sender);
    if (position < 0) return undefined;
    const newer = entries.slice(position + 1).find((each) => {
      const reported = this.#reported.get(key)?.get(each.sender);
      // Messages without an id are reported, but not remembered.
      return reported === undefined ? each.value instanceof ReportedValue : !reported.hasYielded;
    });
    return newer && (newer.sender ?? "");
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
    const { queue, schemas } = this.#owner;
    const { value: payload, sender, details, stale } = entry;
    const isRestored = this.#isRestored(key, entry);
    const olderThan = this.#olderThan(key, entry.key, sender);
    if (isLast) this.#remember(key, entry.key, sender, sequence, true, olderThan);
    schemas.reportMessage({
      kind: "message",
      timeMs: queue.nowMs(),
      topic: this.#topic,
      payload,
      sender,
      sequence: sender === undefined ? undefined : sequence,
      key: key === "" ? undefined : key,
      sentAtMs: details?.sentAtMs,
      role: "snapshot",
      ...(this.#owner.isForLog && { ageMs: ageOf(entry, queue.readMs) }),
      schemaId: details?.schemaId,
      schema: undefined,
      olderThan,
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
    olderThan?: string,
  ): void {
    const { queue, topics } = this.#owner;
    const topic = this.#topic;
    // A sender that keeps nothing sends no heartbeats, so the state soon takes it for silent.
    const isKept =
      key !== "" ||
      reported.isSnapshot ||
      (sender !== undefined && topics.sequenceOfSender(topic, sender).isKept);
    if (!isKept) return;
    const isSuperseded =
      olderThan === undefined && this.#isSuperseded(key, sender, reported, status);
    reported.status = status;
    reported.hasYielded = false;
    const sinceMs = wallMs === undefined ? undefined : queue.fromWallMs(wallMs);
    const timeMs = queue.nowMs();
    queue.push({
      kind: "status",
      timeMs,
      topic,
      key: key === "" ? undefined : key,
      sender,
      status,
      sinceMs,
      ...(olderThan !== undefined && { olderThan }),
      sequence: sender === undefined ? undefined : reported.sequence,
      senderName: this.#source.nameOf(sender) ?? reported.senderName,
      isSuperseded: isSuperseded || undefined,
    });
  }

  /** Whether subscribers do not notice that a value gets this status. */
  #isSuperseded(
    key: string,
    sender: string | undefined,
    reported: Reported,
    status: StatusEvent["status"],
  ): boolean {
    const entries = this.#source.all(reported.stateKey);
    if (status === "withdrawn") {
      if (key === "" && !reported.isConfirmed && this.#awaitsKeys) return true;
      return reported.status !== "fresh" && entries.some(({ isStale }) => !isStale);
    }
    if (key === "" || status === "fresh") return false;
    const position = entries.findIndex((each) => each.sender === sender);
    return entries.findLastIndex(({ isStale }) => !isStale) > position;
  }
}

/** Undefined unless the sender of the snapshot has sent the message itself. */
function ageOf({ keptAtMs, details }: Entry, nowMs: number): number | undefined {
  const isOwn = details?.age === "exact" && !details.isStored && details.durableId === undefined;
  return isOwn && keptAtMs !== undefined ? nowMs - keptAtMs : undefined;
}
