/**
 * All publishers that a pub/sub ganglion subscribes to, and the prefixes that it requests from
 * them.
 */

import type { TopicPattern } from "../../core/topic.ts";
import { formatAddress, type StreamAddress } from "../../io/address.ts";
import { checkAddress, checkRemoteAddress } from "../../io/check-address.ts";
import { systemClock } from "../../io/clock.ts";
import type { ConnectorOptions } from "../../io/connector.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import type { WireLink } from "../wire/link.ts";
import { streamAddressTable } from "../wire/options.ts";
import { RemotePublisher, type RemotePublisherOwner } from "./remote-publisher.ts";
import { WantedPrefixes } from "./subscription-prefix.ts";

export class RemotePublishers {
  readonly #options: ConnectorOptions;
  readonly #owner: RemotePublisherOwner;
  /** A publisher that is silent for this long counts as unreachable. */
  readonly #silenceMsMax: number;
  readonly #byAddress = new Map<string, RemotePublisher>();
  /** Removed publishers whose connections have not closed yet. */
  readonly #leaving = new Set<RemotePublisher>();
  readonly #prefixes = new WantedPrefixes();
  #inEffect: Promise<void> | undefined;
  #referenced = true;

  constructor(options: ConnectorOptions, owner: RemotePublisherOwner) {
    this.#options = options;
    this.#owner = owner;
    this.#silenceMsMax = options.heartbeat?.timeoutMs ?? Number.POSITIVE_INFINITY;
  }

  /** The connections to publishers. */
  *links(): Generator<WireLink> {
    for (const { link } of this.#byAddress.values()) if (link !== undefined) yield link;
  }

  /** All connections, including those in their handshake. */
  *allLinks(): Generator<WireLink> {
    for (const { anyLink } of this.#byAddress.values()) if (anyLink !== undefined) yield anyLink;
  }

  /** True while the first connection attempt to any publisher is in progress. */
  get isOpening(): boolean {
    for (const { isOpening } of this.#byAddress.values()) if (isOpening) return true;
    return false;
  }

  get hasUnreachable(): boolean {
    return [...this.#byAddress.values()].some(({ isUnreachable }) => isUnreachable);
  }

  get connectedCount(): number {
    return [...this.#byAddress.values()].filter(({ isConnected }) => isConnected).length;
  }

  /**
   * Adds all these publishers, or none if it throws.
   * @throws {UsageError} if an address is invalid, or is already a peer.
   */
  add(given: readonly StreamAddress[]): void {
    const addresses = new Map<string, StreamAddress>();
    for (const each of given) {
      const address = checkRemoteAddress(checkPeer(each));
      const key = formatAddress(address);
      if (this.#byAddress.has(key) || addresses.has(key)) {
        throw new UsageError(`${key} is a peer already; remove it first`, { details: { address } });
      }
      // Throws if a key for this address is missing.
      this.#options.mechanismAt?.(address);
      addresses.set(key, address);
    }
    for (const [key, address] of addresses) {
      const publisher = new RemotePublisher(address, this.#options, this.#owner, () =>
        this.#prefixes.all(),
      );
      if (!this.#referenced) publisher.unref();
      this.#byAddress.set(key, publisher);
    }
  }

  /** @throws {UsageError} if the address is not a peer. */
  async remove(address: StreamAddress, endsMs: number, lingerOver: Promise<void>): Promise<void> {
    const key = formatAddress(checkAddress(checkPeer(address)));
    const publisher = this.#byAddress.get(key);
    if (publisher === undefined) {
      const known = [...this.#byAddress.keys()].join(", ") || "none";
      throw new UsageError(`${key} is not a peer; the peers are: ${known}`, {
        details: { address },
      });
    }
    this.#byAddress.delete(key);
    this.#leaving.add(publisher);
    await publisher.close(endsMs, lingerOver);
    this.#leaving.delete(publisher);
  }

  /** Tries to connect to all publishers that are not connected. */
  retryNow(): void {
    for (const publisher of this.#byAddress.values()) publisher.retryNow();
  }

  /** Subscribes to a topic or pattern, or undoes that. Calls are reference-counted. */
  setInterest(target: TopicPattern, isWanted: boolean): void {
    const prefix = this.#prefixes.change(target, isWanted);
    if (prefix === undefined) return;
    for (const each of this.#byAddress.values()) each[isWanted ? "subscribe" : "cancel"](prefix);
  }

  /** Resolves when all reachable publishers have all subscriptions. */
  inEffect(): Promise<void> {
    // Callers in the same tick share one PING.
    this.#inEffect ??= Promise.resolve().then(() => {
      this.#inEffect = undefined;
      return this.#allInEffect();
    });
    return this.#inEffect;
  }

  #allInEffect(): Promise<void> {
    const inEffect = [...this.#byAddress.values()].map((publisher) => publisher.inEffect());
    return new Promise((resolve) => {
      const timer = systemClock.startTimer(this.#silenceMsMax, resolve);
      // Only connections keep the process alive.
      timer.unref();
      void Promise.all(inEffect).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  async close(endsMs: number, lingerOver: Promise<void>): Promise<void> {
    const publishers = this.#all;
    this.#byAddress.clear();
    await Promise.all(publishers.map((publisher) => publisher.close(endsMs, lingerOver)));
  }

  ref(): void {
    this.#referenced = true;
    for (const publisher of this.#all) publisher.ref();
  }

  unref(): void {
    this.#referenced = false;
    for (const publisher of this.#all) publisher.unref();
  }

  get #all(): RemotePublisher[] {
    return [...this.#byAddress.values(), ...this.#leaving];
  }
}

/**
 * Checks the keys and value types of an address. `checkAddress` rejects non-objects.
 * @throws {UsageError}
 */
function checkPeer(given: StreamAddress): StreamAddress {
  if (given instanceof Object) checkOptions("a peer of PubSubGanglion", given, streamAddressTable);
  return given;
}
