/** Reports that messages or requests have passed a save, once for each stall of a server's store. */
import type { Plexus } from "../../plexus/plexus.ts";

const message =
  "a save has waited for its store for over a second, and later messages or requests of that " +
  "client have passed it; a command may have run with the old setting, so await a save before " +
  "a command that needs it, and check the disk or NATS";

export class StalledSaves {
  readonly #plexus: Plexus;
  /** The open saves of all connections that have been passed. A stall lasts until there are none. */
  readonly #passed = new Set<object>();

  constructor(plexus: Plexus) {
    this.#plexus = plexus;
  }

  passed(save: object): void {
    const isNewStall = this.#passed.size === 0;
    this.#passed.add(save);
    // Not `store-failed`: the save may still succeed, and programs treat that kind as a failure.
    if (isNewStall)
      this.#plexus.report({ kind: "slow-handler", ganglion: "client server", message });
  }

  ended(save: object): void {
    this.#passed.delete(save);
  }
}
