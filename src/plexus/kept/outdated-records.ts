/**
 * Removes the older records that a lagging server still publishes. A later record hides them only until
 * it is deleted, and they would then be fresh.
 */
import type { ServerEntry } from "../../core/server-store.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { RecordOrigins } from "./record-origins.ts";
import type { ReplicaView } from "./replica-view.ts";

/** Beyond this many keys, the first is forgotten. */
const versionsMax = 100_000;

export class OutdatedRecords {
  readonly #view: ReplicaView;
  readonly #origins = new RecordOrigins();
  /** By key, the version of the site's last record or deletion in the bucket. */
  readonly #versions = new Map<string, number>();

  constructor(view: ReplicaView) {
    this.#view = view;
  }

  /** The bucket has delivered a value. */
  note(key: string, entry: ServerEntry | undefined): void {
    if (entry?.writer === undefined) return;
    this.#origins.note(entry);
    evictOldest(this.#versions.set(key, entry.version), versionsMax);
  }

  /** Each server withdraws its copy of a deleted record, but one that is killed or paused cannot. */
  deleted(key: string, marker: ServerEntry | undefined): void {
    if (marker?.writer === undefined) return;
    evictOldest(this.#versions.set(key, marker.version), versionsMax);
    for (const value of [...this.#view.all(key)]) this.dropIfOutdated(value);
  }

  /** The bucket may return without its data, and a server may then restore an older record. */
  interrupted(): void {
    this.#versions.clear();
  }

  /** A server announces a deletion before the bucket has the marker. */
  withdrawing({ key, version = 0 }: ViewedValue<unknown>): void {
    if (!this.#versions.has(key)) return;
    for (const value of [...this.#view.all(key)]) {
      if (this.#isRecordBelow(value, version)) this.dropIfOutdated(value);
    }
  }

  /** @returns True if the value is a record, and the bucket has shown a later change of the site. */
  dropIfOutdated(value: ViewedValue<unknown>): boolean {
    const isOutdated = this.#isRecordBelow(value, this.#versions.get(value.key) ?? 0);
    if (isOutdated) this.#view.withdrawEarly(value);
    return isOutdated;
  }

  #isRecordBelow({ origin, version }: ViewedValue<unknown>, limit: number): boolean {
    return version !== undefined && version < limit && this.#origins.has(origin);
  }
}
