/**
 * Detects when a host must switch to another interface or address for multicast: after a new DHCP
 * lease, when a laptop wakes up on another network, or when a route or an interface appears.
 */
import { TransportError } from "../util/errors.ts";
import { type ClockTimer, systemClock } from "./clock.ts";
import { hostInterfaces } from "./host-interfaces.ts";
import { isSameInterface, type MulticastInterface } from "./multicast-interface.ts";

/** The polling interval. No system reports such changes to Node. */
const pollMs = 2_000;

export interface InterfaceWatchOptions {
  /**
   * Finds the interface to use now; rejects if there is none.
   * @param lastExternal The last interface used that reached other hosts.
   */
  readonly find: (lastExternal: MulticastInterface | undefined) => Promise<MulticastInterface>;
  /**
   * Called when the interface or its address has changed, or the interface is back. Resolves with
   * whether the owner could use it. If not, the next poll calls this again.
   */
  readonly changed: (via: MulticastInterface) => Promise<boolean>;
  /** Called when no interface is left; once per outage. */
  readonly gone: (cause: unknown) => void;
}

export class InterfaceWatch {
  readonly #options: InterfaceWatchOptions;
  /** The interface in use; undefined while there is none. */
  #via: MulticastInterface | undefined;
  #lastExternal: MulticastInterface | undefined;
  #isReplaced = false;
  #timer: ClockTimer | undefined;
  #isOver = false;

  /** @param via The interface used now. */
  constructor(via: MulticastInterface, options: InterfaceWatchOptions) {
    this.#options = options;
    this.#use(via);
    this.#schedulePoll();
  }

  /**
   * Records that the sockets no longer work. The interface may have been replaced by one with the
   * same name and address.
   */
  replaced(): void {
    this.#isReplaced = true;
  }

  end(): void {
    this.#isOver = true;
    this.#timer?.cancel();
  }

  #schedulePoll(): void {
    if (this.#isOver) return;
    this.#timer = systemClock.startTimer(pollMs, () => void this.#poll());
    this.#timer.unref();
  }

  async #poll(): Promise<void> {
    await this.#compare();
    this.#schedulePoll();
  }

  async #compare(): Promise<void> {
    const before = this.#via;
    let via: MulticastInterface;
    try {
      via = await this.#options.find(this.#lastExternal);
    } catch (cause) {
      if (!canList()) return;
      this.#via = undefined;
      if (before !== undefined && !this.#isOver) this.#options.gone(cause);
      return;
    }
    const isSame = before !== undefined && isSameInterface(before, via) && !this.#isReplaced;
    if (isSame || this.#isOver) return;
    this.#isReplaced = false;
    if (await this.#options.changed(via)) this.#use(via);
    else this.#via = undefined;
  }

  #use(via: MulticastInterface): void {
    this.#via = via;
    if (!via.internal) this.#lastExternal = via;
  }
}

/** Whether the system can list its interfaces. It cannot while too many files are open. */
function canList(): boolean {
  try {
    hostInterfaces();
    return true;
  } catch (error) {
    if (error instanceof TransportError) return false;
    throw error;
  }
}
