import { textOfOrigin } from "../../core/impulse-id.ts";
import type { ServerEntry } from "../../core/server-store.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** Beyond it, the values of the server that has not written for longest count as ordinary ones. */
const originsMax = 1_000;

/**
 * The servers that have written the records of one topic. Only the bucket says what is a record, but
 * every copy has the origin of its original.
 */
export class RecordOrigins {
  readonly #origins = new Set<string>();

  note(entry: ServerEntry | undefined): void {
    const label = entry?.writer === undefined ? undefined : entry.impulse?.label;
    if (label === undefined) return;
    const origin = textOfOrigin(label);
    this.#origins.delete(origin);
    evictOldest(this.#origins.add(origin), originsMax);
  }

  has(origin: string): boolean {
    return this.#origins.has(origin);
  }
}
