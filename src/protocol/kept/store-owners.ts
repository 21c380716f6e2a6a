/**
 * Tracks which senders have which store, so that a subscriber recognises a restarted program.
 *
 * A sender with an older value of a key than a stale sender of its store is a restored backup, or
 * has a copy of the store. For 7 s after its own reconnect to a broker or WebSocket server, a
 * subscriber therefore waits for the stale sender, unless that has closed. The key stays stale
 * meanwhile, and further reconnects do not extend the wait. It also waits for the next heartbeat of a
 * sender whose last one was late.
 */
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { PlexusId } from "./control-messages.ts";

export class StoreOwners {
  readonly #storesMax: number;
  readonly #storeIds = new Map<PlexusId, string>();
  /** By store, the sender that was last seen with it; `copied` if two have it at the same time. */
  readonly #owners = new Map<string, PlexusId>();

  constructor(storesMax: number) {
    this.#storesMax = storesMax;
  }

  hasStore(sender: PlexusId): boolean {
    return this.#storeIds.has(sender);
  }

  /** Sets the store of a sender, or that it has none. */
  set(sender: PlexusId, storeId: string | undefined): void {
    if (storeId === undefined) this.#storeIds.delete(sender);
    else this.#storeIds.set(sender, storeId);
  }

  /**
   * Like `set`, for a sender that is running. Copies of one store have the same id. Their senders take
   * turns, or both reply to a new subscriber.
   */
  setRunning(sender: PlexusId, storeId: string | undefined, isSubscriberNew: boolean): void {
    const isKnown = this.hasStore(sender);
    this.set(sender, storeId);
    if (storeId === undefined) return;
    const last = this.#owners.get(storeId) ?? sender;
    const isCopied = last === "copied" || (last !== sender && (isKnown || isSubscriberNew));
    this.#owners.set(storeId, isCopied ? "copied" : sender);
    evictOldest(this.#owners, this.#storesMax);
  }

  /** Whether two senders are runs of one program: they have the same store, and that has no copy. */
  areOneProgram(one: PlexusId, other: PlexusId): boolean {
    const storeId = this.#storeIds.get(one);
    if (storeId === undefined || this.#owners.get(storeId) === "copied") return false;
    return this.#storeIds.get(other) === storeId;
  }
}
