/** The keys that have changed since a state's last snapshot, so that the next one reads only those. */

/** Limits the memory of a state whose keys come and go, and whose snapshot is no longer read. */
const keysMax = 4_096;

export class ChangedKeys {
  /** Undefined if any key may have changed. So a state without snapshots records nothing. */
  #keys: Set<string> | undefined;

  /** @param key Undefined if the change may concern any key. */
  add(key?: string): void {
    if (key === undefined || this.#keys?.size === keysMax) this.#keys = undefined;
    else this.#keys?.add(key);
  }

  /** The keys that were added since the last call; undefined if any key may have changed. */
  take(): ReadonlySet<string> | undefined {
    const keys = this.#keys;
    this.#keys = new Set();
    return keys;
  }
}
