/**
 * Sends the subscriptions that ask for retained messages, and checks that all of them arrive.
 *
 * mosquitto sends the retained messages of a filter at once. What fits neither into the socket nor
 * into `max_queued_messages` is dropped without notice. So topic names are subscribed to in batches,
 * and wildcards one at a time. A long replay is requested again, with one known topic appended to the
 * same SUBSCRIBE: if that sentinel arrives too, the broker has dropped nothing before it.
 */
import type { MqttConnection, SubAck } from "./connection.ts";
import { isEqual, type MqttMessage } from "./properties.ts";
import { filterMatches, hasWildcard } from "./topics.ts";

export interface Load {
  readonly filter: string;
  /** Narrower filters that together match all topics of interest. */
  readonly parts: readonly string[];
  /** The subscription identifier. */
  readonly id: number;
  /** Sends one SUBSCRIBE, unless the subscription has ended. */
  subscribe(filters: readonly string[]): Promise<SubAck>;
  done(ack: SubAck, isCut: boolean): void;
}

/** With their SUBACKs, the messages of a batch fill half of mosquitto's default queue. */
const batchSizeMax = 250;
/** A shorter replay fits into the send buffer of any socket. */
const safeBytesMax = 16 * 1024;
/** The broker's send buffer grows with use, so a later attempt often gets further. */
const attemptsMax = 6;
/** Beyond this, subscribers get the repeated messages again. */
const seenMax = 100_000;

export class RetainedLoader {
  readonly #connection: MqttConnection;
  readonly #isFree: (filter: string) => boolean;
  readonly #idle: () => void;
  readonly #queue: Load[] = [];
  #isBusy = false;
  #replay: Replay | undefined;

  /** @param isFree Whether a filter can be subscribed to without replacing a subscription. */
  constructor(connection: MqttConnection, isFree: (filter: string) => boolean, idle: () => void) {
    this.#connection = connection;
    this.#isFree = isFree;
    this.#idle = idle;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  add(load: Load): void {
    this.#queue.push(load);
    if (this.#isBusy) return;
    this.#isBusy = true;
    // The other subscriptions of this tick join the first batch.
    queueMicrotask(() => void this.#run());
  }

  /** False for a message that has arrived only because a replay is being checked. */
  accepts(id: number, message: MqttMessage): boolean {
    return this.#replay?.load.id !== id || this.#replay.accepts(message);
  }

  async #run(): Promise<void> {
    for (let [next] = this.#queue; next !== undefined; [next] = this.#queue) {
      const first = this.#queue.slice(0, batchSizeMax);
      const end = first.findIndex(({ filter }) => hasWildcard(filter));
      const loads = this.#queue.splice(0, end < 0 ? batchSizeMax : Math.max(end, 1));
      await (end === 0 ? this.#loadWildcard(next) : this.#loadBatch(loads));
    }
    this.#isBusy = false;
    this.#idle();
  }

  async #loadBatch(loads: readonly Load[]): Promise<void> {
    const send = (load: Load): Promise<SubAck> => load.subscribe([load.filter]);
    const acks = await Promise.all(
      loads.map((load) => (loads.length === 1 ? persistently(() => send(load)) : send(load))),
    );
    await this.#connection.replayed();
    if (loads.length === 1 || !acks.includes("dropped")) {
      for (const [index, load] of loads.entries()) load.done(acks[index], false);
      return;
    }
    // The queue has overflowed, so the messages of acknowledged subscriptions may be lost too.
    const size = Math.ceil(loads.length / 5);
    for (let start = 0; start < loads.length; start += size)
      await this.#loadBatch(loads.slice(start, start + size));
  }

  async #loadWildcard(load: Load): Promise<void> {
    const replay = (this.#replay = new Replay(load));
    const ack = await persistently(() => load.subscribe([load.filter]));
    await this.#connection.replayed();
    let isCut = false;
    // Without identifiers, the repeated messages would reach the subscribers of other filters.
    const isChecked = replay.byteCount > safeBytesMax && this.#connection.hasSubscriptionIds;
    if (ack === undefined && isChecked && !(await this.#repeat(replay, load.filter))) {
      isCut = load.parts.length === 0;
      for (const part of load.parts)
        if (!this.#isFree(part) || !(await this.#repeat(replay, part))) isCut = true;
    }
    this.#replay = undefined;
    load.done(ack, isCut);
  }

  /** Requests the retained messages of a filter until all have arrived, or no attempt gets further. */
  async #repeat(replay: Replay, filter: string): Promise<boolean> {
    const { load } = replay;
    let idleCount = 0;
    for (let count = 0; count < attemptsMax && idleCount < 2; count++) {
      const { first, newCount } = replay;
      // `#` also matches its parent level.
      const sentinel = [first, `${first}/#`].find(this.#isFree);
      if (sentinel === undefined) return false;
      const extras = filter === load.filter ? [sentinel] : [filter, sentinel];
      replay.begin(extras, filterMatches(filter.split("/"), first.split("/")) ? 2 : 1);
      const acked = load.subscribe([filter, sentinel]);
      for (const each of extras) void this.#connection.unsubscribe(each);
      // A broker that refuses the check gives no reason to doubt the replay.
      if ((await acked) instanceof Error) replay.missingCount = 0;
      await this.#connection.replayed();
      if (replay.missingCount <= 0) return true;
      if (replay.newCount === newCount) idleCount += 1;
    }
    return false;
  }
}

/** Subscribes again if the broker drops the SUBACK, a few times. */
export async function persistently(subscribe: () => Promise<SubAck>): Promise<SubAck> {
  let ack = await subscribe();
  for (let count = 1; count < 4 && ack === "dropped"; count++) ack = await subscribe();
  return ack;
}

/** What has arrived for one wildcard, in all attempts. */
class Replay {
  readonly load: Load;
  /** The topic that has arrived first in the latest attempt. */
  first = "";
  byteCount = 0;
  newCount = 0;
  /** How many copies of the sentinel have yet to arrive. */
  missingCount = 0;
  readonly #levels: readonly string[];
  readonly #seen = new Set<string>();
  #sentinel: string | undefined;
  #isFirst = true;
  #extras: readonly string[][] = [];
  #lastLive: MqttMessage | undefined;

  constructor(load: Load) {
    this.load = load;
    this.#levels = load.filter.split("/");
  }

  /** @param extras The temporary filters, each of which causes a copy of a live message. */
  begin(extras: readonly string[], copyCount: number): void {
    this.#extras = extras.map((each) => each.split("/"));
    this.#sentinel = this.first;
    this.#isFirst = true;
    this.missingCount = copyCount;
  }

  accepts(message: MqttMessage): boolean {
    const { topic, payload } = message;
    const levels = topic.split("/");
    if (!filterMatches(this.#levels, levels)) return false;
    if (!message.retain) {
      const isCopy = this.#lastLive !== undefined && isEqual(message, this.#lastLive);
      const hasCopy = !isCopy && this.#extras.some((each) => filterMatches(each, levels));
      this.#lastLive = hasCopy ? message : undefined;
      return !isCopy;
    }
    if (this.#isFirst) this.first = topic;
    this.#isFirst = false;
    if (topic === this.#sentinel) this.missingCount -= 1;
    if (this.#seen.has(topic)) return false;
    if (this.#seen.size < seenMax) this.#seen.add(topic);
    this.newCount += 1;
    this.byteCount += topic.length + payload.length;
    return true;
  }
}
