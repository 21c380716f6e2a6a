/** Owns the sockets of a multicast node, and reopens them when its network address changes. */

import { systemClock } from "../../io/clock.ts";
import { InterfaceWatch } from "../../io/interface-watch.ts";
import {
  externalInterfaces,
  findMulticastInterface,
  isPresent,
  isSameInterface,
  type MulticastInterface,
} from "../../io/multicast-interface.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { EpgmNode, sampleGroups } from "../epgm/node.ts";
import type { EpgmOptions } from "../epgm/options.ts";
import type { MulticastOptions } from "./options.ts";

/** What the sockets need from their ganglion. */
export interface NodeSocketsOwner {
  /** Rejoins all groups with the new `EpgmNode`. The old node is closed afterwards. */
  rejoin(): Promise<void>;
  /** The interface has changed, or is gone. */
  interfaceChanged(cause: TransportError): void;
  failed(cause: TransportError): void;
  /** The node uses loopback for lack of a route, although there are `others`. Called at most once. */
  loopbackOnly(others: readonly MulticastInterface[]): void;
}

export class NodeSockets {
  readonly #options: EpgmOptions;
  readonly #owner: NodeSocketsOwner;
  #node: EpgmNode | undefined;
  #watch: InterfaceWatch | undefined;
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

  /** @throws {UsageError} if an option is invalid. @throws {TransportError} */
  async open(): Promise<EpgmNode> {
    const node = await this.#open();
    const { interface: given, family = "IPv4" } = this.#options;
    this.#watch = new InterfaceWatch(node.interface, {
      find: async (home) => {
        const via = await findMulticastInterface(given, sampleGroups[family], home);
        // An interface may get its address after the program has started.
        this.#warnOfLoopback(via);
        return via;
      },
      changed: (via) => this.change(via),
      gone: (cause) => this.#owner.interfaceChanged(goneError(this.#node?.interface, cause)),
    });
    return node;
  }

  /**
   * Warns if other hosts are unreachable. Deferred, so the caller of `open` can add a listener
   * first.
   */
  checkReach(): void {
    const via = this.#node?.interface;
    if (via?.internal) systemClock.startTimer(0, () => this.#warnOfLoopback(via)).unref();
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
    this.#owner.interfaceChanged(changeError(old?.interface, via));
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
   * @throws {TransportError} if the address of the sockets has gone.
   */
  checkAddress(): void {
    const via = this.#node?.interface;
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
      this.#owner.failed(cause);
      // The interface of these sockets is gone, even if a similar one exists now.
      if (cause.details["code"] !== "ENODEV" || hasFailed) return;
      hasFailed = true;
      this.#watch?.replaced();
    };
    const node = await EpgmNode.open(this.#options, failed, via);
    if (!this.#isReferenced) node.unref();
    this.#node = node;
    return node;
  }
}

/** The options of a multicast node that concern its sockets. */
export function epgmOptionsOf(
  options: MulticastOptions,
  network: string,
  port: number,
): EpgmOptions {
  const { interface: via, hops, bitsPerSecond, groupKey } = options;
  const { messageBytesMax, windowBytesMax, graceMs } = options;
  const family = network.includes(":") ? "IPv6" : "IPv4";
  const limits = { messageBytesMax, windowBytesMax, graceMs };
  return { port, interface: via, family, hops, bitsPerSecond, groupKey, ...limits };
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

function goneError(before: MulticastInterface | undefined, cause: unknown): TransportError {
  return new TransportError(
    `the interface ${before?.name} (${before?.address}) has gone; its groups are joined again when it is back`,
    { cause, details: { before } },
  );
}
