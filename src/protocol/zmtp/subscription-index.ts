/** A publisher's index of subscriptions, which finds the subscribers of a topic. */
import { PeerError } from "../../util/errors.ts";
import { checkPositive } from "../check-positive.ts";
import { asciiBytes } from "./ascii.ts";
import { type PrefixNode, PrefixTree } from "./prefix-tree.ts";

/**
 * Limits the memory that one subscriber may use at a publisher. All subscribers together may use
 * sixteen times as much, and at least sixteen times the default.
 */
export interface SubscriptionLimits {
  /** Maximum number of prefixes of one subscriber. Default: 65,536. */
  readonly subscriptionsMax?: number | undefined;
  /** Maximum total size of one subscriber's prefixes, in bytes. Default: 4 MiB. */
  readonly prefixBytesMax?: number | undefined;
}

const subscriptionsMaxDefault = 65_536;
const prefixBytesMaxDefault = 4 * 1024 * 1024;
const sharesMax = 16;

interface Subscriber<S> {
  readonly client: S;
  /** The nodes of its prefixes, each with the subscriber's index among the node's holders. */
  readonly nodes: Map<Node<S>, number>;
  prefixBytes: number;
  /** The number of the last search that matched this subscriber, to avoid duplicates. */
  foundBy: number;
}

type Node<S> = PrefixNode<Subscriber<S>>;

/**
 * Each subscriber has a set of byte prefixes: adding one twice changes nothing, and one removal is
 * enough. This follows libzmq, whose SUB sends every subscription but only the last cancellation.
 * RFC 37 requires counting instead ("Subscriptions SHALL be additive and SHALL NOT be idempotent").
 *
 * The cost of a search depends on the length of the topic and the number of results, not on the number
 * of subscriptions.
 * @typeParam S Represents a subscriber. Compared like keys of a Map.
 */
export class SubscriptionIndex<S> {
  readonly #subscriptionsMax: number;
  readonly #prefixBytesMax: number;
  readonly #subscriptionsTotalMax: number;
  readonly #prefixBytesTotalMax: number;
  readonly #evicted: (client: S, cause: PeerError) => void;
  readonly #tree = new PrefixTree<Subscriber<S>>();
  readonly #subscribers = new Map<S, Subscriber<S>>();
  #subscriptionsTotal = 0;
  #prefixBytesTotal = 0;
  #version = 0;
  #searches = 0;

  /**
   * @param evicted Called when the total limit is exceeded, with the subscriber that used the most.
   *   The index has removed its prefixes to make room for others.
   * @throws {UsageError} if a limit is not above 0.
   */
  constructor(
    limits: SubscriptionLimits = {},
    evicted: (client: S, cause: PeerError) => void = () => {},
  ) {
    checkPositive("subscriptionsMax", limits.subscriptionsMax);
    checkPositive("prefixBytesMax", limits.prefixBytesMax);
    this.#subscriptionsMax = limits.subscriptionsMax ?? subscriptionsMaxDefault;
    this.#prefixBytesMax = limits.prefixBytesMax ?? prefixBytesMaxDefault;
    this.#subscriptionsTotalMax =
      sharesMax * Math.max(this.#subscriptionsMax, subscriptionsMaxDefault);
    this.#prefixBytesTotalMax = sharesMax * Math.max(this.#prefixBytesMax, prefixBytesMaxDefault);
    this.#evicted = evicted;
  }

  /** Changes whenever the results of `match` may have changed. */
  get version(): number {
    return this.#version;
  }

  /**
   * Subscribes `client` to all topics that begin with `prefix`, which is copied.
   * @returns false if it was subscribed already.
   * @throws {PeerError} if `client` exceeds its own limit, or is the largest subscriber when the
   *   total limit is exceeded. Nothing is changed then.
   */
  add(client: S, prefix: Uint8Array): boolean {
    const subscriber = this.#subscribers.get(client) ?? newSubscriber(client);
    const present = this.#tree.find(prefix);
    if (present !== undefined && subscriber.nodes.has(present)) return false;
    this.#checkLimits(subscriber, prefix.length);
    this.#makeRoom(subscriber, prefix.length);
    const node = this.#tree.obtain(prefix);
    subscriber.nodes.set(node, node.addHolder(subscriber));
    subscriber.prefixBytes += prefix.length;
    this.#subscriptionsTotal += 1;
    this.#prefixBytesTotal += prefix.length;
    this.#subscribers.set(client, subscriber);
    this.#version += 1;
    return true;
  }

  /**
   * Removes one prefix of `client`.
   * @returns false if it had no such prefix.
   */
  remove(client: S, prefix: Uint8Array): boolean {
    const subscriber = this.#subscribers.get(client);
    const node = this.#tree.find(prefix);
    if (subscriber === undefined || node === undefined || !subscriber.nodes.has(node)) {
      return false;
    }
    this.#unsubscribe(subscriber, node);
    if (subscriber.nodes.size === 0) this.#subscribers.delete(client);
    this.#version += 1;
    return true;
  }

  /**
   * Removes all prefixes of `client`.
   * @returns false if it had none.
   */
  removeAll(client: S): boolean {
    const subscriber = this.#subscribers.get(client);
    if (subscriber === undefined) return false;
    for (const node of subscriber.nodes.keys()) this.#unsubscribe(subscriber, node);
    this.#subscribers.delete(client);
    this.#version += 1;
    return true;
  }

  /** The subscribers that match `topic`, each once, in any order. */
  match(topic: Uint8Array): S[] {
    const search = ++this.#searches;
    const found: S[] = [];
    let node: Node<S> | undefined = this.#tree.longest(topic);
    for (; node !== undefined; node = node.parent) {
      for (const subscriber of node.holders) {
        if (subscriber.foundBy === search) continue;
        subscriber.foundBy = search;
        found.push(subscriber.client);
      }
    }
    return found;
  }

  /** All subscribed prefixes, each once per subscriber. */
  *prefixes(): Generator<Uint8Array> {
    for (const { nodes } of this.#subscribers.values()) {
      for (const { text } of nodes.keys()) yield asciiBytes(text);
    }
  }

  #checkLimits(subscriber: Subscriber<S>, byteCount: number): void {
    const count = subscriber.nodes.size + 1;
    if (count > this.#subscriptionsMax) {
      throw new PeerError(
        `${count} subscriptions of one subscriber, at most ${this.#subscriptionsMax} accepted: ` +
          "let it use shorter prefixes, or raise subscriptionsMax",
        { details: { count, subscriptionsMax: this.#subscriptionsMax } },
      );
    }
    const prefixBytes = subscriber.prefixBytes + byteCount;
    if (prefixBytes > this.#prefixBytesMax) {
      throw new PeerError(
        `subscriptions of ${prefixBytes} bytes together of one subscriber, at most ` +
          `${this.#prefixBytesMax} accepted: let it use shorter prefixes, or raise prefixBytesMax`,
        { details: { prefixBytes, prefixBytesMax: this.#prefixBytesMax } },
      );
    }
  }

  /**
   * Evicts the largest subscribers until one more prefix fits the total limits.
   * @throws {PeerError} if the requester itself is the largest.
   */
  #makeRoom(requester: Subscriber<S>, byteCount: number): void {
    while (
      this.#subscriptionsTotal + 1 > this.#subscriptionsTotalMax ||
      this.#prefixBytesTotal + byteCount > this.#prefixBytesTotalMax
    ) {
      const largest = this.#largest(requester);
      const cause = this.#totalLimitError(largest);
      if (largest === requester) throw cause;
      this.removeAll(largest.client);
      this.#evicted(largest.client, cause);
    }
  }

  #largest(requester: Subscriber<S>): Subscriber<S> {
    const shareOf = ({ nodes, prefixBytes }: Subscriber<S>): number =>
      Math.max(nodes.size / this.#subscriptionsMax, prefixBytes / this.#prefixBytesMax);
    let largest = requester;
    for (const subscriber of this.#subscribers.values()) {
      if (shareOf(subscriber) > shareOf(largest)) largest = subscriber;
    }
    return largest;
  }

  #totalLimitError({ nodes: { size: count }, prefixBytes }: Subscriber<S>): PeerError {
    const subscriptionsTotalMax = this.#subscriptionsTotalMax;
    const prefixBytesTotalMax = this.#prefixBytesTotalMax;
    return new PeerError(
      `${count} subscriptions of ${prefixBytes} bytes together, more than any other subscriber has, ` +
        `and of all no more than ${subscriptionsTotalMax} of ${prefixBytesTotalMax} bytes are ` +
        "accepted: let it use shorter prefixes, or raise subscriptionsMax",
      { details: { count, prefixBytes, subscriptionsTotalMax, prefixBytesTotalMax } },
    );
  }

  #unsubscribe(subscriber: Subscriber<S>, node: Node<S>): void {
    // "as": every holder of a node has an index there.
    const index = subscriber.nodes.get(node) as number;
    node.removeHolder(index)?.nodes.set(node, index);
    subscriber.nodes.delete(node);
    subscriber.prefixBytes -= node.text.length;
    this.#subscriptionsTotal -= 1;
    this.#prefixBytesTotal -= node.text.length;
    this.#tree.release(node);
  }
}

function newSubscriber<S>(client: S): Subscriber<S> {
  return { client, nodes: new Map(), prefixBytes: 0, foundBy: 0 };
}
