/** The kept values of a replay: applies recorded withdrawals and staleness to their senders. */
import type { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { StatusEvent } from "../../inspect/monitor/events.ts";
import { concernsSender } from "../../inspect/monitor/order.ts";
import { nextVersion } from "../../plexus/kept/next-version.ts";
import type { ReplayedSender, Value } from "./replayed-sender.ts";

type Status = Exclude<StatusEvent["status"], "withdrawn">;

interface Held extends Omit<Value, "payload" | "olderThan"> {
  readonly sender: ReplayedSender;
  readonly neuron: Neuron | undefined;
  readonly cacheKey: string;
  version: number;
  status: Status;
  /** True if it is left from an earlier round. */
  isOld: boolean;
}

/** How many values with unknown keys are kept for each sender and type. */
const unknownKeysMax = 1_000;
const unknownKeyPrefix = "\0\0";

class TopicValues {
  /** By cache key, with one value for each sender, oldest first. */
  readonly byKey = new Map<string, readonly Held[]>();
  /** The values that were recorded without a key, by sender, oldest first. */
  readonly keyless = new Map<ReplayedSender, Set<Held>>();
  hasRecordedKeys = false;
  unknownKeyCount = 0;
}

export class ReplayedValues {
  readonly #topics = new Map<string, TopicValues>();
  readonly #freshCounts = new Map<ReplayedSender, number>();
  /** For each sender and topic, the sequence number after which values have had no message. */
  readonly #unpublished = new Map<ReplayedSender, Map<string, number>>();
  #lastVersion = 0;
  #hasOld = false;
  #hasChanged = false;

  /** True if the states have yet to learn of a change that no message carries. */
  get isUnsettled(): boolean {
    return this.#hasChanged || this.#hasOld;
  }

  hasFresh(sender: ReplayedSender): boolean {
    return (this.#freshCounts.get(sender) ?? 0) > 0;
  }

  /**
   * Keeps a value, and returns its message.
   * @param key Undefined if the type has keys, but this one is unknown, as for an encrypted type.
   *   Such values do not replace each other here; subscribers compute the keys themselves.
   */
  keep(
    sender: ReplayedSender,
    neuron: Neuron | undefined,
    value: Value,
    key: string | undefined,
  ): Impulse {
    const { topic, sentAtMs, schemaId, schema } = value;
    const values = this.#topics.get(topic) ?? new TopicValues();
    this.#topics.set(topic, values);
    const cacheKey = key ?? `${unknownKeyPrefix}${values.unknownKeyCount++}`;
    const held: Held = {
      topic,
      key: value.key,
      sentAtMs,
      schemaId,
      schema,
      sender,
      neuron,
      cacheKey,
      version: 0,
      status: "fresh",
      isOld: false,
    };
    const before = values.byKey.get(cacheKey)?.find((each) => each.sender === sender);
    if (before !== undefined) this.#unlist(values, before);
    const impulse = this.#insert(values, held, value.payload, value.olderThan);
    for (const older of values.byKey.get(cacheKey) ?? []) {
      if (older === held) break;
      // As in a state, the value of a restarted program replaces that of its predecessor.
      if (concernsSender(older.status)) this.#withdraw(values, older);
    }
    this.#countFresh(sender, 1);
    if (value.key !== undefined) values.hasRecordedKeys = true;
    else this.#addKeyless(values, held, key === undefined);
    return impulse;
  }

  /** Like `keep`, but states get the value in a snapshot, and plain reactants not at all. */
  restore(
    sender: ReplayedSender,
    neuron: Neuron | undefined,
    value: Value,
    key: string | undefined,
  ): void {
    this.#publishLater(sender, this.keep(sender, neuron, value, key));
  }

  apply(sender: ReplayedSender, { topic, key, status, olderThan }: StatusEvent): void {
    const values = this.#topics.get(topic);
    if (values === undefined) return;
    if (olderThan !== undefined) {
      const held = values.byKey.get(key ?? "")?.find((each) => each.sender === sender);
      if (held !== undefined) this.#move(values, held, olderThan);
      return;
    }
    for (const held of concerned(values, sender, key, status)) {
      if (status === "withdrawn") this.#withdraw(values, held);
      else if (status === "fresh") this.#refresh(values, held);
      else {
        if (held.status === "fresh") this.#countFresh(sender, -1);
        held.status = status;
        sender.mark(topic, held.cacheKey);
        this.#hasChanged = true;
      }
    }
  }

  /** Begins a round. The next `settle` withdraws the values of these topics that were not renewed. */
  outdate(isPlayed: (topic: string) => boolean): void {
    for (const held of this.#all()) {
      held.isOld = isPlayed(held.topic);
      this.#hasOld ||= held.isOld;
    }
  }

  /**
   * Sends the states what they have yet to learn.
   * @param keepsOld Leaves the values of an earlier round, because snapshots may still renew them.
   */
  settle(keepsOld: boolean): void {
    if (this.#hasOld && !keepsOld) {
      this.#hasOld = false;
      for (const values of this.#topics.values()) {
        for (const held of [...values.byKey.values()].flat()) {
          if (held.isOld) this.#withdraw(values, held);
        }
      }
    }
    for (const sender of this.#unpublished.keys()) this.#publish(sender);
    this.#hasChanged = false;
  }

  /** Drops what is known about a sender that closes. */
  forget(sender: ReplayedSender): void {
    for (const values of this.#topics.values()) {
      for (const held of [...values.byKey.values()].flat()) {
        if (held.sender === sender) this.#unlist(values, held);
      }
      values.keyless.delete(sender);
    }
    this.#freshCounts.delete(sender);
  }

  *#all(): Generator<Held> {
    for (const { byKey } of this.#topics.values()) for (const all of byKey.values()) yield* all;
  }

  #addKeyless(values: TopicValues, held: Held, isKeyUnknown: boolean): void {
    const keyless = values.keyless.get(held.sender) ?? new Set();
    values.keyless.set(held.sender, keyless.add(held));
    if (!isKeyUnknown || keyless.size <= unknownKeysMax) return;
    const [oldest] = keyless;
    if (oldest !== undefined) this.#withdraw(values, oldest);
  }

  /**
   * Keeps a value before that of the sender `olderThan`, or else as the newest. The newer values are
   * kept anew, because a state would otherwise see from their ages that they were sent earlier.
   */
  #insert(
    values: TopicValues,
    held: Held,
    payload: Uint8Array,
    olderThan: string | undefined,
  ): Impulse {
    const others = values.byKey.get(held.cacheKey)?.filter((each) => each !== held) ?? [];
    const position = others.findIndex(({ sender }) => sender.recordedId === olderThan);
    const newer = position < 0 ? [] : others.splice(position);
    const version = newer[0] === undefined ? this.#nextVersion() : newer[0].version - 1;
    const impulse = this.#store(held, payload, version);
    values.byKey.set(held.cacheKey, [...others, held, ...newer]);
    for (const each of newer) {
      const kept = each.sender.keptPayload(each.topic, each.cacheKey);
      if (kept === undefined || each.sender.isClosed) continue;
      // The versions stay close, or equal ages would seem to show a wrong clock, and reverse the order.
      this.#lastVersion = Math.max(this.#lastVersion, each.version + 2);
      this.#publishLater(each.sender, this.#store(each, kept, each.version + 2));
      // Before the older value, so that no state takes that for the current one meanwhile.
      this.#publish(each.sender);
    }
    return impulse;
  }

  #store(held: Held, payload: Uint8Array, version: number): Impulse {
    const { sender, neuron, topic, cacheKey } = held;
    held.version = version;
    const impulse = sender.prepare(neuron, { ...held, payload }, held);
    if (held.status !== "fresh") sender.mark(topic, cacheKey);
    return impulse;
  }

  /** Follows the replay's clock, not the recorded ones. It leaves a gap for a value that is older. */
  #nextVersion(): number {
    this.#lastVersion = Math.max(nextVersion(), this.#lastVersion + 2);
    return this.#lastVersion;
  }

  #move(values: TopicValues, held: Held, olderThan: string | undefined): void {
    const payload = held.sender.keptPayload(held.topic, held.cacheKey);
    if (payload === undefined) return;
    this.#publishLater(held.sender, this.#insert(values, held, payload, olderThan));
  }

  /** A mark is final, so the value is kept anew, in the same position. */
  #refresh(values: TopicValues, held: Held): void {
    if (held.status === "fresh") return;
    held.status = "fresh";
    held.isOld = false;
    this.#countFresh(held.sender, 1);
    const all = values.byKey.get(held.cacheKey) ?? [];
    this.#move(values, held, all[all.indexOf(held) + 1]?.sender.recordedId);
  }

  /** Notes a value that has no message. */
  #publishLater(sender: ReplayedSender, { topic, label }: Impulse): void {
    const topics = this.#unpublished.get(sender) ?? new Map<string, number>();
    if (!topics.has(topic)) topics.set(topic, (label?.sequence ?? 0) - 1);
    this.#unpublished.set(sender, topics);
    this.#hasChanged = true;
  }

  #publish(sender: ReplayedSender): void {
    const topics = sender.isClosed ? undefined : this.#unpublished.get(sender);
    this.#unpublished.delete(sender);
    for (const [topic, after] of topics ?? []) sender.publishChanges(topic, after);
  }

  #withdraw(values: TopicValues, held: Held): void {
    this.#unlist(values, held);
    held.sender.remove(held.topic, held.cacheKey);
    this.#hasChanged = true;
  }

  #unlist({ byKey, keyless }: TopicValues, held: Held): void {
    const others = byKey.get(held.cacheKey)?.filter((each) => each !== held) ?? [];
    if (others.length > 0) byKey.set(held.cacheKey, others);
    else byKey.delete(held.cacheKey);
    keyless.get(held.sender)?.delete(held);
    if (held.status === "fresh") this.#countFresh(held.sender, -1);
  }

  #countFresh(sender: ReplayedSender, change: number): void {
    this.#freshCounts.set(sender, (this.#freshCounts.get(sender) ?? 0) + change);
  }
}

/** The values that a status event is about. Without a key, it names the sender's last value. */
function concerned(
  values: TopicValues,
  sender: ReplayedSender,
  key: string | undefined,
  status: StatusEvent["status"],
): readonly Held[] {
  if (key !== undefined)
    return values.byKey.get(key)?.filter((each) => each.sender === sender) ?? [];
  const keyless = [...(values.keyless.get(sender) ?? [])];
  if (status === "fresh") return keyless.filter((each) => concernsSender(each.status));
  if (concernsSender(status)) return keyless.filter((each) => each.status === "fresh");
  // Multicast may have left keys out. Such values are withdrawn when their keys have been fetched.
  return status === "withdrawn" && values.hasRecordedKeys ? keyless : keyless.slice(-1);
}
