/**
 * The last message of a topic that a server has stored. It is a fallback until a live sender sends
 * a value, because its own sender may be gone.
 */

import type { Impulse } from "../../impulse.ts";
import { textOfOrigin } from "../../impulse-id.ts";
import type { SourceEntry } from "../../state.ts";

export class ServerStoredValue {
  #found: { readonly entry: SourceEntry<unknown>; readonly impulse: Impulse } | undefined;
  /**
   * The senders whose snapshots have arrived. Any other value that a server has from them was
   * withdrawn.
   */
  readonly #syncedSenders: Set<string>;
  #isOver = false;

  /** @param ownId The id of this plexus, which knows its own values. */
  constructor(ownId: string) {
    this.#syncedSenders = new Set([ownId]);
  }

  /** True while there is neither a stored value nor a value from a live sender. */
  get isWanted(): boolean {
    return !this.#isOver && this.#found === undefined;
  }

  get entry(): SourceEntry<unknown> | undefined {
    return this.#found?.entry;
  }

  get impulse(): Impulse | undefined {
    return this.#found?.impulse;
  }

  /** @returns False if the value is not needed, or was withdrawn. */
  take(value: unknown, impulse: Impulse): boolean {
    const { label } = impulse;
    const sender = label && textOfOrigin(label);
    if (!this.isWanted || (sender !== undefined && this.#syncedSenders.has(sender))) return false;
    this.#found = { entry: { key: "", value, sender, isStale: true, isStored: true }, impulse };
    this.#syncedSenders.clear();
    return true;
  }

  /**
   * Records that a sender's snapshot has arrived.
   * @returns True if the stored value came from that sender, and has therefore been removed.
   */
  snapshotReceived(sender: string): boolean {
    if (this.#found === undefined) {
      if (!this.#isOver) this.#syncedSenders.add(sender);
      return false;
    }
    if (this.#found.entry.sender !== sender) return false;
    this.end();
    return true;
  }

  /** Discards the stored value for good, because a live sender has sent data. */
  end(): void {
    this.#isOver = true;
    this.#found = undefined;
    this.#syncedSenders.clear();
  }
}
