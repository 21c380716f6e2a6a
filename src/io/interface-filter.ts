/**
 * Filters out datagrams that arrived on another network interface, judging by the sender's address.
 *
 * On Linux, a socket bound to a group receives the group's datagrams from every interface on which
 * any program on the host has joined it (IP_MULTICAST_ALL, which Node cannot turn off). A node
 * would receive from peers that cannot receive from it.
 */
import { BlockList } from "node:net";
import { TransportError } from "../util/errors.ts";
import { systemClock } from "./clock.ts";
import { deviceOf, hostInterfaces, scopeOf } from "./host-interfaces.ts";
import type { MulticastInterface } from "./multicast-interface.ts";

/**
 * How long the cached networks and results are valid. Interfaces and their addresses may change.
 */
const cacheMs = 2_000;

/**
 * The same for a sender on the interface's own network, which no other interface can change. Listing
 * the interfaces costs more than receiving several datagrams.
 */
const ownCacheMs = 30_000;

/** How many senders are cached. */
const sendersMax = 1_024;

export class InterfaceFilter {
  readonly #via: MulticastInterface;
  #own = new BlockList();
  #others = new BlockList();
  readonly #otherScopes = new Set<string>();
  /** Cached results of `isElsewhere`, by sender address. */
  readonly #cache = new Map<string, boolean>();
  /** The cached senders that are on the interface's own network. */
  readonly #ownSenders = new Set<string>();
  #ignoredCount = 0;
  #readMs = systemClock.nowMs();

  /** @throws {TransportError} if the system cannot list its interfaces. */
  constructor(via: MulticastInterface) {
    this.#via = via;
    this.#read();
  }

  /** How many datagrams from other interfaces were ignored. */
  get ignoredCount(): number {
    return this.#ignoredCount;
  }

  /** Whether to ignore a datagram because it came from another interface. If so, counts it. */
  ignores(from: string): boolean {
    const isIgnored = this.isElsewhere(from);
    if (isIgnored) this.#ignoredCount += 1;
    return isIgnored;
  }

  /**
   * Whether a sender's address belongs to the network of another interface. An address behind a router
   * belongs to none, but it cannot have reached the loopback interface.
   */
  isElsewhere(from: string): boolean {
    this.#refresh(this.#ownSenders.has(from) ? ownCacheMs : cacheMs);
    const known = this.#cache.get(from);
    if (known !== undefined) return known;
    const isElsewhere = this.#find(from);
    if (this.#cache.size >= sendersMax) this.#forgetSenders();
    this.#cache.set(from, isElsewhere);
    if (this.#isOwn(from)) this.#ownSenders.add(from);
    return isElsewhere;
  }

  #find(from: string): boolean {
    if (this.#via.internal) return !this.#isOwn(from);
    const [address = "", scope] = from.split("%");
    if (scope !== undefined) return this.#otherScopes.has(scope);
    return this.#others.check(address, typeOf(this.#via.family)) && !this.#isOwn(address);
  }

  #isOwn(from: string): boolean {
    return !from.includes("%") && this.#own.check(from, typeOf(this.#via.family));
  }

  #forgetSenders(): void {
    this.#cache.clear();
    this.#ownSenders.clear();
  }

  #refresh(ageMsMax: number): void {
    const nowMs = systemClock.nowMs();
    if (nowMs < this.#readMs + ageMsMax) return;
    this.#readMs = nowMs;
    try {
      this.#read();
    } catch (error) {
      // Too many files are open: keep using the cached networks.
      if (!(error instanceof TransportError)) throw error;
    }
  }

  #read(): void {
    const all = hostInterfaces();
    const own = deviceOf(this.#via.name);
    this.#own = new BlockList();
    this.#others = new BlockList();
    this.#otherScopes.clear();
    this.#forgetSenders();
    for (const [name, addresses] of all) {
      const isOwn = deviceOf(name) === own;
      const networks = isOwn ? this.#own : this.#others;
      if (!isOwn) this.#otherScopes.add(scopeOf(name, addresses));
      for (const { cidr, family } of addresses) {
        const [address = "", prefix = ""] = cidr?.split("/") ?? [];
        if (address !== "") networks.addSubnet(address, Number(prefix), typeOf(family));
      }
    }
  }
}

function typeOf(family: "IPv4" | "IPv6"): "ipv4" | "ipv6" {
  return family === "IPv4" ? "ipv4" : "ipv6";
}
