/** Owns the sockets of a multicast node, and reopens them when its network address changes. */

import { systemClock } from "../../io/clock.ts";
import { InterfaceChoice, reachOf } from "../../io/interface-choice.ts";
import { InterfaceWatch } from "../../io/interface-watch.ts";
import {
  downDevices,
  externalInterfaces,
  findMulticastInterface,
  interfacesOf,
  isPresent,
  isSameInterface,
  lanBesideVirtual,
  type MulticastInterface,
  namedInterface,
  routedInterface,
} from "../../io/multicast-interface.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { EpgmNode, sampleGroups } from "../epgm/node.ts";
import type { EpgmOptions } from "../epgm/options.ts";
import type { MulticastOptions } from "./options.ts";

/** How long new sockets may take to receive the heartbeats of their peers. */
const settleMs = 3_500;

/** For this long, a change of the interface explains why peers fall silent. */
const changeExplainsMs = 10_000;

/** What the sockets need from their ganglion. */
export interface NodeSocketsOwner {
  /** Rejoins all groups with the new `EpgmNode`. The old node is closed afterwards. */
  rejoin(): Promise<void>;
  /** The interface has changed, or is gone. */
  interfaceChanged(cause: TransportError): void;
  failed(cause: TransportError): void;
  /** The addresses of the peers that the current sockets have had since the last call. */
  peerHosts(): readonly string[];
  /** The node has started on loopback, because its named interface is down. */
  awaitsInterface(name: string, family: string): void;
  /** The node uses loopback for lack of a route, although there are `others`. Called at most once. */
  loopbackOnly(others: readonly MulticastInterface[]): void;
  /** The node has started on a virtual adapter, which does not reach the machines behind `lan`. */
  virtualOnly(via: MulticastInterface, lan: MulticastInterface): void;
}

export class NodeSockets {
  #options: EpgmOptions;
  readonly #owner: NodeSocketsOwner;
  #node: EpgmNode | undefined;
  #watch: InterfaceWatch | undefined;
  /** Undefined if the interface is named. */
  #choice: InterfaceChoice | undefined;
  /** The host's interfaces at the last poll. */
  #available: readonly MulticastInterface[] = [];
  #openedMs = 0;
  #changedMs = Number.NEGATIVE_INFINITY;
  #isReferenced = true;
  #isClosed = false;
  #hasWarned = false;

  constructor(options: EpgmOptions, owner: NodeSocketsOwner) {
    this.#options = options;
    this.#owner = owner;
  }

  /** The node with the sockets; undefined until it has opened. */
  get node(): EpgmNode | undefined {
    return this.#node;
  }

  /** Undefined until `open` is called. */
  get groupKey(): Uint8Array | undefined {
    return this.#options.groupKey;
  }

  /** True while loopback substitutes for the named interface. */
  get isAwaitingInterface(): boolean {
    return this.#node !== undefined && this.#isStandby(this.#node.interface);
  }

  /** The named interface, while loopback substitutes for it. */
  get awaitedInterface(): string | undefined {
    return this.isAwaitingInterface ? this.#options.interface : undefined;
  }

  /** Whether the interface is down, or has just changed. */
  get hasLostLink(): boolean {
    if (systemClock.nowMs() < this.#changedMs + changeExplainsMs) return true;
    try {
      return this.#node !== undefined && !isPresent(this.#node.interface);
    } catch (error) {
      if (error instanceof TransportError) return false;
      throw error;
    }
  }

  /** @throws {UsageError} if an option is invalid. @throws {TransportError} */
  async open(groupKey: Uint8Array | undefined): Promise<EpgmNode> {
    this.#options = { ...this.#options, groupKey };
    const { interface: given, family = "IPv4" } = this.#options;
    const down = downDevices(family);
    if (!given) this.#choice = new InterfaceChoice(down);
    const node = await this.#open(given && down.includes(given) ? this.#findStandby() : undefined);
    this.#watch = new InterfaceWatch(node.interface, {
      find: async (lastExternal) => {
        const via = await this.#find(lastExternal);
        // An interface may get its address after the program has started.
        this.#warnOfLoopback(via);
        return via;
      },
      changed: (via) => this.change(via),
      gone: (cause) => this.#owner.interfaceChanged(goneError(this.#node?.interface, cause)),
    });
    return node;
  }

  /** Finds the interface to use now. */
  async #find(lastExternal: MulticastInterface | undefined): Promise<MulticastInterface> {
    const { interface: given, family = "IPv4" } = this.#options;
    const group = sampleGroups[family];
    // Take the hosts in any case, because that also forgets the peers that have left.
    const hosts = this.#owner.peerHosts();
    const current = this.#node?.interface;
    if (this.#choice === undefined || current === undefined)
      return this.#findStandby() ?? findMulticastInterface(given, group);

    const available = interfacesOf(family);
    this.#available = available;
    const peers = reachOf(hosts, current, available);
    this.#choice.observe(current, peers);
    const via = await findMulticastInterface(undefined, group, lastExternal);
    const nowMs = systemClock.nowMs();
    if (!isSameInterface(via, current) || nowMs < this.#openedMs + settleMs) return via;

    // The route lookup takes a socket, so skip it on a host with one interface.
    const hasChoice = available.some(({ name, internal }) => !internal && name !== current.name);
    const preferred = hasChoice ? await routedInterface(group, available) : undefined;
    const decision = this.#choice.decide({ nowMs, current, peers, available, preferred });
    if (decision?.action === "move") return decision.other;
    if (decision !== undefined && !this.#isClosed)
      this.#owner.interfaceChanged(stayError(current, decision.other));
    return via;
  }

  /** Returns loopback if the named interface is down, so that local programs keep working. */
  #findStandby(): MulticastInterface | undefined {
    const { interface: given, family = "IPv4" } = this.#options;
    const all = interfacesOf(family);
    if (!given || namedInterface(given, all) !== undefined) return undefined;
    return all.find(({ internal }) => internal);
  }

  #isStandby(via: MulticastInterface): boolean {
    const given = this.#options.interface;
    return !!given && via.internal && namedInterface(given, [via]) === undefined;
  }

  /** Records that peers on these hosts have fallen silent. A local one may have changed its interface. */
  peersFellSilent(hosts: readonly string[]): void {
    if (hosts.some((host) => namedInterface(host, this.#available) !== undefined))
      this.#choice?.localPeerFellSilent(systemClock.nowMs());
  }

  /**
   * Warns if other hosts are unreachable. Deferred, so the caller of `open` can add a listener
   * first.
   */
  checkReach(): void {
    const via = this.#node?.interface;
    if (via === undefined) return;
    const warn = (): void => {
      const given = this.#options.interface;
      if (given && this.#isStandby(via)) this.#owner.awaitsInterface(given, via.family);
      else if (!given && !via.internal) void this.#warnOfVirtual(via);
      else this.#warnOfLoopback(via);
    };
    systemClock.startTimer(0, warn).unref();
  }

  /** The node must not leave the adapter: other local programs and virtual machines may be there. */
  async #warnOfVirtual(via: MulticastInterface): Promise<void> {
    try {
      const lan = await lanBesideVirtual(via);
      if (lan !== undefined && !this.#isClosed) this.#owner.virtualOnly(via, lan);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
    }
  }

  #warnOfLoopback({ internal, family }: MulticastInterface): void {
    if (!internal || this.#options.interface || this.#hasWarned || this.#isClosed) return;
    let others: readonly MulticastInterface[] = [];
    try {
      others = externalInterfaces(family);
    } catch (error) {
      // `InterfaceWatch` will try again.
      if (!(error instanceof TransportError)) throw error;
    }
    this.#hasWarned = others.length > 0;
    if (this.#hasWarned) this.#owner.loopbackOnly(others);
  }

  /**
   * Opens new sockets on the interface `via`, and lets the owner rejoin all groups.
   * @returns True if no further attempt is needed.
   */
  async change(via: MulticastInterface): Promise<boolean> {
    const old = this.#node;
    this.#changedMs = systemClock.nowMs();
    if (!this.#isStandby(via)) this.#owner.interfaceChanged(changeError(old?.interface, via));
    else if (!this.isAwaitingInterface) this.#owner.interfaceChanged(goneError(old?.interface));
    try {
      await this.#open(via);
      if (this.#isClosed) await this.close();
      else await this.#owner.rejoin();
      return true;
    } catch (cause) {
      // Closed meanwhile, so there is nothing to join.
      if (cause instanceof ClosedError) return true;
      if (cause instanceof TransportError) this.#owner.failed(cause);
      // The options were valid before, so the interface has gone again, which the next check finds.
      else if (!(cause instanceof UsageError)) throw cause;
      return false;
    } finally {
      if (this.#node !== old) await old?.close({ lingerMs: 0, graceMs: 0 });
    }
  }

  /** Reopens the sockets soon, because sent packets no longer come back. */
  stoppedReceiving(): void {
    this.#watch?.replaced();
  }

  /**
   * Detects an address change before `InterfaceWatch` does. Until the sockets are reopened, the
   * operating system refuses all datagrams, and no receiver can NAK them.
   * @throws {TransportError} if the address of the sockets has gone, or the named interface is down.
   */
  checkAddress(): void {
    const via = this.#node?.interface;
    if (this.isAwaitingInterface) {
      throw new TransportError(
        `the interface ${this.#options.interface} has no link or no address; what was sent meanwhile has reached no other machine`,
        { details: { via } },
      );
    }
    if (via === undefined || isPresent(via)) return;
    throw new TransportError(
      `the interface ${via.name} no longer has the address ${via.address}; what was sent since then is lost`,
      { details: { via } },
    );
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#watch?.end();
    await this.#node?.close({ lingerMs: 0, graceMs: 0 });
  }

  ref(): void {
    this.#isReferenced = true;
    this.#node?.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#node?.unref();
  }

  async #open(via?: MulticastInterface): Promise<EpgmNode> {
    let hasFailed = false;
    const failed = (cause: TransportError): void => {
      // Linux has no IPv6 multicast on loopback, and the outage itself has been reported.
      if (this.isAwaitingInterface && cause.details["code"] === "ENETUNREACH") return;
      this.#owner.failed(cause);
      // The interface of these sockets is gone, even if a similar one exists now.
      if (cause.details["code"] !== "ENODEV" || hasFailed) return;
      hasFailed = true;
      this.#watch?.replaced();
    };
    const node = await EpgmNode.open(this.#options, failed, via);
    if (!this.#isReferenced) node.unref();
    this.#node = node;
    this.#openedMs = systemClock.nowMs();
    return node;
  }
}

/** The options of a multicast node that concern its sockets. */
export function epgmOptionsOf(
  options: MulticastOptions,
  network: string,
  port: number,
): EpgmOptions {
  const { interface: via, hops, bitsPerSecond } = options;
  const { messageBytesMax, windowBytesMax, graceMs } = options;
  const family = network.includes(":") ? "IPv6" : "IPv4";
  const limits = { messageBytesMax, windowBytesMax, graceMs };
  return { port, interface: via, family, hops, bitsPerSecond, ...limits };
}

function stayError(via: MulticastInterface, other: MulticastInterface): TransportError {
  return new TransportError(
    `multicast stays on ${via.name} (${via.address}), although other programs may use ` +
      `${other.name} (${other.address}); to choose one, add ?interface= with its name to the URL`,
    { details: { via, other } },
  );
}

function changeError(
  before: MulticastInterface | undefined,
  via: MulticastInterface,
): TransportError {
  if (before !== undefined && isSameInterface(before, via)) {
    return new TransportError(
      `${via.name} (${via.address}) stopped working and is back; all groups are joined again`,
      { details: { before, via } },
    );
  }
  return new TransportError(
    `multicast now uses ${via.name} (${via.address}) instead of ${before?.name} ` +
      `(${before?.address}); all groups are joined again`,
    { details: { before, via } },
  );
}

function goneError(before: MulticastInterface | undefined, cause?: unknown): TransportError {
  return new TransportError(
    `the interface ${before?.name} (${before?.address}) has gone; its groups are joined again when it is back`,
    { cause, details: { before } },
  );
}
