/**
 * The subscriptions of one client. It renews them on each connection, and passes each message to
 * its subscribers once.
 *
 * A broker knows one subscription per filter, and may send a copy of a message for each matching
 * filter. The subscription identifier says which filter a copy is for.
 */

import { systemClock } from "../../io/clock.ts";
import { utf8Length } from "../../io/node-buffer.ts";
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { type MqttConnection, queueRemedy, type SubAck } from "./connection.ts";
import { isEqual, type MqttMessage } from "./properties.ts";
import { persistently, RetainedLoader } from "./retained-loader.ts";
import { anyLevels, controlStart, filterMatches, hasWildcard, isFilter } from "./topics.ts";

export interface Subscriber {
  readonly filter: string;
  /** The name of a shared subscription. A broker without them gets an ordinary one. */
  readonly group?: string | undefined;
  /** A `device` gets retained messages and its client's own, and works with MQTT 3.1.1. */
  readonly kind: "device" | "plexo";
  readonly qos?: 0 | 1;
  /** True if it must tell its copy of a message from that of a shared subscription. */
  readonly needsIdentifier?: boolean;
  /** True if it may share the copy of a wider filter. During the change, a message can arrive twice. */
  readonly isCoverable?: boolean | undefined;
  /** See `Broker.subscribe`. */
  readonly parts?: readonly string[] | undefined;
  receive(message: MqttMessage): void;
  /**
   * Called on each connection: at the SUBACK, or for a `device` after the retained messages.
   * @param isCut True if the broker has dropped some of those.
   */
  settled?(refusal: TransportError | undefined, isCut: boolean): void;
}

interface Entry {
  readonly key: string;
  readonly filter: string;
  readonly group: string | undefined;
  readonly levels: readonly string[];
  readonly number: number;
  /** Each subscriber with the identifier of the SUBSCRIBE that was sent for it. */
  readonly subscribers: Map<Subscriber, number>;
  subscribeCount: number;
}

/** An identifier is an entry's number, followed by these bits, which count its SUBSCRIBE packets. */
const countBits = 8;
const numberMax = 2 ** (28 - countBits) - 1;
/** Without identifiers, equal messages that follow each other this closely count as copies. */
const copyGapMsMax = 50;
const subscribeOverheadBytes = 24;

export class SubscriptionTable {
  readonly #byKey = new Map<string, Entry>();
  /** Includes the entries that await their UNSUBACK. */
  readonly #byNumber = new Map<number, Entry>();
  /** The entries that a lookup by topic name does not find. */
  readonly #scanned = new Set<Entry>();
  /** The widest filter of the control topics. Without it, a bridge would get each heartbeat three times. */
  #cover: Entry | undefined;
  /** The entries that the broker has accepted on this connection, and still has. */
  readonly #accepted = new Set<Entry>();
  /** The entries that get their messages through the cover. */
  readonly #covered = new Set<Entry>();
  #lastNumber = 0;
  /** How many messages have arrived for shared subscriptions that were ending. */
  #lateCount = 0;
  #connection: MqttConnection | undefined;
  #pendingCount = 0;
  #allSettled = makeLatch();
  #last: { readonly message: MqttMessage; readonly atMs: number; copiesLeft: number } | undefined;
  #loader: RetainedLoader | undefined;
  readonly #loaded: () => void;

  /** @param loaded Called when `isLoading` has become false. */
  constructor(loaded: () => void) {
    this.#loaded = loaded;
  }

  /** True while device subscriptions wait to be sent, or for their retained messages. */
  get isLoading(): boolean {
    return this.#loader?.isBusy === true;
  }

  /** Sends all subscriptions on a new connection. Pass undefined when it is lost. */
  connect(connection: MqttConnection | undefined): void {
    this.#connection = connection;
    this.#cover = undefined;
    const isFree = (filter: string): boolean =>
      !this.#byKey.has(filter) && this.#isSendable(filter);
    this.#loader = connection && new RetainedLoader(connection, isFree, this.#loaded);
    this.#pendingCount = 0;
    this.#allSettled.open();
    for (const entry of [...this.#byKey.values()]) this.#send(entry, [...entry.subscribers.keys()]);
  }

  /** Resolves when the broker has answered all subscriptions, or the connection is lost. */
  settled(): Promise<void> {
    return this.#pendingCount === 0 ? Promise.resolve() : this.#allSettled.opened;
  }

  add(subscriber: Subscriber): void {
    const { filter, group } = subscriber;
    const key = keyOf(subscriber);
    let entry = this.#byKey.get(key);
    if (entry === undefined) {
      do this.#lastNumber = (this.#lastNumber % numberMax) + 1;
      while (this.#byNumber.has(this.#lastNumber));
      const [number, levels] = [this.#lastNumber, filter.split("/")];
      entry = { key, filter, group, levels, number, subscribers: new Map(), subscribeCount: 0 };
      this.#byKey.set(key, entry);
      this.#byNumber.set(number, entry);
      if (group !== undefined || hasWildcard(filter)) this.#scanned.add(entry);
    }
    entry.subscribers.set(subscriber, 0);
    this.#send(entry, [subscriber]);
  }

  /** Resolves when the subscriber has got the messages that were in flight. */
  async remove(subscriber: Subscriber): Promise<void> {
    const entry = this.#byKey.get(keyOf(subscriber));
    if (entry?.subscribers.has(subscriber) !== true) return;
    if (entry.subscribers.size > 1) {
      entry.subscribers.delete(subscriber);
      return;
    }
    this.#byKey.delete(entry.key);
    this.#scanned.delete(entry);
    this.#uncover(entry);
    const filter = this.#sentFilterOf(entry);
    if (this.#isSendable(filter)) await this.#connection?.unsubscribe(filter);
    if (entry.group !== undefined && subscriber.qos === 1) await this.#receiveQueued();
    this.#byNumber.delete(entry.number);
  }

  /**
   * A broker limits its unacknowledged messages, and may send those that it has queued after the
   * UNSUBACK. No other member of the group gets them. Source: MQTT 5.0, 3.10.4.
   */
  async #receiveQueued(): Promise<void> {
    let countBefore: number;
    do {
      countBefore = this.#lateCount;
      await this.#connection?.flushed().catch(() => {});
    } while (this.#lateCount > countBefore);
  }

  /** Whether a device subscriber gets the messages of this topic name. */
  isOfDevice(name: string, ignored: readonly Subscriber[] = []): boolean {
    return this.#matching(name).some(({ subscribers }) =>
      [...subscribers.keys()].some((each) => each.kind === "device" && !ignored.includes(each)),
    );
  }

  receive(message: MqttMessage): void {
    const ids = message.properties?.subscriptionIdentifier;
    if (typeof ids === "number") this.#deliverById(ids, message);
    else if (ids !== undefined) for (const id of ids) this.#deliverById(id, message);
    else {
      const entries = this.#matching(message.topic);
      if (this.#isCopy(message, entries.length)) return;
      for (const entry of entries) deliver(entry, message, undefined);
    }
  }

  #deliverById(id: number, message: MqttMessage): void {
    const entry = this.#byNumber.get(id >> countBits);
    if (entry?.group !== undefined && !this.#scanned.has(entry)) this.#lateCount += 1;
    if (entry !== undefined && this.#loader?.accepts(id, message) !== false)
      deliver(entry, message, id);
    if (entry === undefined || entry !== this.#cover || !message.topic.includes(controlStart))
      return;
    for (const each of this.#matching(message.topic)) {
      if (this.#covered.has(each)) deliver(each, message, undefined);
    }
  }

  /** Unsubscribes from the filters that the cover includes. The broker could deny them until now. */
  #noteAccepted(entry: Entry): void {
    this.#accepted.add(entry);
    const isWidest = isWider(entry, this.#cover);
    const mayCover = isWidest && (isCoverable(entry) || this.#cover !== undefined);
    if (mayCover) {
      this.#cover = entry;
      for (const each of this.#accepted) if (isWider(each, this.#cover)) this.#cover = each;
    }
    if (this.#cover === undefined) return;
    for (const each of mayCover ? this.#accepted : [entry]) {
      if (!isCoverable(each) || !isWider(this.#cover, each)) continue;
      this.#accepted.delete(each);
      this.#covered.add(each);
      void this.#connection?.unsubscribe(each.filter);
    }
  }

  /** An entry is about to end, or to be sent again. */
  #uncover(entry: Entry): void {
    this.#accepted.delete(entry);
    this.#covered.delete(entry);
    if (entry !== this.#cover) return;
    this.#cover = undefined;
    for (const each of this.#covered) this.#send(each, [...each.subscribers.keys()]);
  }

  #matching(name: string): Entry[] {
    const levels = name.split("/");
    const entries = [...this.#scanned].filter((entry) => filterMatches(entry.levels, levels));
    const exact = this.#byKey.get(name);
    return exact === undefined ? entries : [exact, ...entries];
  }

  #isCopy(message: MqttMessage, filterCount: number): boolean {
    const last = this.#last;
    // A replay is sent for one filter only.
    const hasCopies = filterCount > 1 && !message.retain;
    const atMs = hasCopies ? systemClock.nowMs() : 0;
    const isClose = hasCopies && last !== undefined && atMs - last.atMs < copyGapMsMax;
    if (isClose && isEqual(message, last.message) && last.copiesLeft-- > 0) return true;
    this.#last = hasCopies ? { message, atMs, copiesLeft: filterCount - 1 } : undefined;
    return false;
  }

  #sentFilterOf({ key, filter }: Entry): string {
    return this.#connection?.hasSharedSubscriptions === true ? key : filter;
  }

  /** A broker closes the connection at an invalid or oversized filter. */
  #isSendable(filter: string): boolean {
    const bytesMax = this.#connection?.packetBytesMax ?? Infinity;
    return isFilter(filter) && utf8Length(filter) + subscribeOverheadBytes <= bytesMax;
  }

  /** Subscribing again to a filter makes the broker replay its retained messages. */
  #send(entry: Entry, added: readonly Subscriber[]): void {
    this.#uncover(entry);
    const connection = this.#connection;
    const wantsReplay = added.some(({ kind }) => kind === "device");
    if (connection === undefined || !(connection.isVersion5 || wantsReplay)) return;
    const filter = this.#sentFilterOf(entry);
    const settle = (cause: unknown, isCut = false): void => {
      const what = `the MQTT broker does not let this client subscribe to ${JSON.stringify(filter.slice(0, 300))}`;
      const refusal =
        cause === undefined ? undefined : new TransportError(because(what, cause), { cause });
      for (const each of added) each.settled?.(refusal, isCut);
    };
    if (!this.#isSendable(filter)) {
      settle(new Error("the filter is invalid or too long"));
      return;
    }
    if (!connection.hasSubscriptionIds && added.every((each) => each.needsIdentifier === true)) {
      settle(new Error("it has no subscription identifiers"));
      return;
    }
    const id = (entry.number << countBits) + (entry.subscribeCount++ % 2 ** countBits);
    for (const each of added) entry.subscribers.set(each, id);
    const isWanted = (): boolean =>
      connection === this.#connection && this.#byKey.get(entry.key) === entry;
    const subscribe = (filters: readonly string[]): Promise<SubAck> => {
      if (!isWanted()) return Promise.resolve(new Error("the subscription has ended"));
      const all = [...entry.subscribers.keys()];
      const qos = all.some((each) => each.qos === 1) ? 1 : 0;
      // "No local" is a protocol error in a shared subscription.
      const noLocal = filter === entry.filter && all.every(({ kind }) => kind === "plexo");
      return connection.subscribe(filters, { id, qos, noLocal, wantsReplay });
    };
    const done = (ack: SubAck, isCut = false): void => {
      if (connection !== this.#connection) return;
      const cause = ack === "dropped" ? new Error(`it sends no SUBACK; ${queueRemedy}`) : ack;
      if (isWanted()) settle(cause, isCut);
      if (isWanted() && cause === undefined && connection.hasSubscriptionIds)
        this.#noteAccepted(entry);
      if (--this.#pendingCount === 0) this.#allSettled.open();
    };
    if (this.#pendingCount++ === 0) this.#allSettled = makeLatch();
    const parts = added.flatMap((each) => each.parts ?? []);
    if (wantsReplay) this.#loader?.add({ filter, parts, id, subscribe, done });
    else void persistently(() => subscribe([filter])).then(done);
  }
}

function isCoverable({ subscribers }: Entry): boolean {
  return [...subscribers.keys()].every((each) => each.isCoverable === true);
}

/** Whether an entry gets all messages of another one; without that, whether it could. */
function isWider({ filter, group }: Entry, other: Entry | undefined): boolean {
  if (group !== undefined || !filter.endsWith(anyLevels) || filter === other?.filter) return false;
  return other?.filter.startsWith(filter.slice(0, -anyLevels.length)) ?? true;
}

function keyOf({ filter, group }: Subscriber): string {
  return group === undefined ? filter : `$share/${group}/${filter}`;
}

/** A replay goes only to the device subscribers for which it was requested. */
function deliver({ subscribers }: Entry, message: MqttMessage, id: number | undefined): void {
  for (const [subscriber, ownId] of subscribers) {
    if (message.retain && (subscriber.kind !== "device" || (id ?? ownId) !== ownId)) continue;
    subscriber.receive(message);
  }
}
