/**
 * How the view of `plexo serve` differs from the network: it also has the last values of earlier runs, and
 * lacks the stale values that an administrator has removed. Nothing here is published.
 */
import { createHash } from "node:crypto";
import type { SchemaText } from "../../codec/schema.ts";
import type { SourceEntry, StaleReason } from "../../core/state.ts";
import { obtain } from "../../util/collections/obtain.ts";

type Entry = SourceEntry<Uint8Array>;

interface ShownValue {
  readonly entry: Entry;
  readonly stale: { readonly reason: StaleReason } | undefined;
}

export interface RestoredEntry extends Entry {
  readonly schema: SchemaText | undefined;
}

export interface Removal {
  readonly topic: string;
  readonly key: string;
  /** By the clock of the observer's events. */
  timeMs: number;
  /** Of the payloads that can look fresh: a fallback, and those that only a reader's type may have made stale. */
  readonly digests: readonly string[];
  /** Those of the removed values. A snapshot that has waited makes them seem newer than the removal. */
  readonly messages?: readonly Pick<Entry, "sender" | "sequence">[];
}

const reasonsOfReader: readonly StaleReason[] = ["expired", "mismatch", "unreadable"];

export class LastValues {
  /** By topic and key. An entry goes when the network has a value for its key. */
  readonly restored: Map<string, Map<string, RestoredEntry>> = new Map();
  /** By id, those of the restored entries. */
  readonly senderNames: Map<string | undefined, string | undefined> = new Map();
  /** By `idOf`, oldest first. */
  readonly removals: Map<string, Removal> = new Map();
  readonly #watchers = new Map<string, Set<(key: string) => unknown>>();
  readonly #save: () => Promise<void>;

  /** @param save Makes the removals durable, and reports its own failure. */
  constructor(save: () => Promise<void>) {
    this.#save = save;
  }

  /** @param entries The network's values of the key. A fresh one overrules the removal. */
  isRemoved(topic: string, key: string, entries: readonly Entry[] = []): boolean {
    const digests = this.removalOf(topic, key)?.digests;
    if (digests === undefined) return false;
    return entries.every((entry) => entry.isStale || digests.includes(digestOf(entry)));
  }

  removalOf(topic: string, key: string): Removal | undefined {
    return this.removals.size === 0 ? undefined : this.removals.get(idOf({ topic, key }));
  }

  /** @throws {StoreError} (rejects) and leaves the values in the view. */
  async remove(place: Omit<Removal, "digests">, values: readonly ShownValue[]): Promise<void> {
    const digests = values
      .filter(({ stale }) => stale === undefined || reasonsOfReader.includes(stale.reason))
      .map(({ entry }) => digestOf(entry));
    const messages = values.flatMap(({ entry: { sender, sequence } }) =>
      sender === undefined || sequence === undefined ? [] : { sender, sequence },
    );
    this.removals.set(idOf(place), { ...place, digests, messages });
    try {
      await this.#save();
    } catch (cause) {
      this.removals.delete(idOf(place));
      throw cause;
    } finally {
      this.#notify(place.topic, place.key);
    }
  }

  endRemoval(topic: string, key: string): void {
    if (this.removalOf(topic, key) === undefined) return;
    this.removals.delete(idOf({ topic, key }));
    this.#save().catch(() => {});
    this.#notify(topic, key);
  }

  dropRestored(topic: string, key: string): void {
    if (this.restored.get(topic)?.delete(key)) this.#notify(topic, key);
  }

  /** @returns A function that ends the calls. */
  watch(topic: string, changed: (key: string) => unknown): () => void {
    const watchers = obtain(this.#watchers, topic, () => new Set()).add(changed);
    return () => void watchers.delete(changed);
  }

  #notify(topic: string, key: string): void {
    for (const changed of this.#watchers.get(topic) ?? []) changed(key);
  }
}

/** Whether a message is that of a removed value, and so no new reading. */
export function isRemovedBy(
  { messages = [] }: Removal,
  { sender, sequence }: Pick<Entry, "sender" | "sequence">,
): boolean {
  return messages.some((each) => each.sender === sender && each.sequence === sequence);
}

export function idOf(place: { readonly topic: string; readonly key: string | undefined }): string {
  return `${place.topic} ${place.key ?? ""}`;
}

function digestOf({ value }: Entry): string {
  return createHash("sha256").update(value).digest("base64");
}
