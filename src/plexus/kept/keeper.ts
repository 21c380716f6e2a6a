/** Holds the last message of each key, for all neurons with `keep` that a plexus transmits. */
import type { Origin } from "../../identity.ts";
import type { Impulse } from "../../impulse.ts";
import { fieldsOf } from "../../impulse-fields.ts";
import { type KeptLimits, Shelf, ShelfSpace } from "../../protocol/kept/shelf.ts";
import type { Crossing } from "../crossing.ts";

/** Notified of changes. */
export interface KeeperWatcher {
  /** The first message of a topic has been stored. */
  keepsFrom(topic: string, shelf: Shelf): void;
  /** A message has been withdrawn. */
  withdrew(topic: string, sequence: number): void;
}

const nothing = new Uint8Array(0);

export class Keeper {
  /** Undefined until the control code is loaded. */
  watcher: KeeperWatcher | undefined;
  readonly #origin: Origin;
  readonly #space: ShelfSpace;
  readonly #shelves = new Map<string, Shelf>();

  constructor(origin: Origin, limits: KeptLimits) {
    this.#origin = origin;
    this.#space = new ShelfSpace(limits);
  }

  /** The cache of each topic that has ever had a value. */
  get shelves(): ReadonlyMap<string, Shelf> {
    return this.#shelves;
  }

  /**
   * Stores a message that is transmitted on this plexus, if its topic is kept.
   * @returns True if it is the first message of its topic.
   * @throws {CodecError} if it cannot be encoded.
   * @throws {UsageError} if it has no key, or the cache is full.
   */
  keep(crossing: Crossing, impulse: Impulse): boolean {
    const { topic, sequence, kept: neuron } = crossing;
    // A message with an id comes from a nested plexus, which keeps it.
    if (neuron === undefined || impulse.label !== undefined) return false;
    crossing.encode(impulse);
    const key = neuron.hasKeys ? neuron.keyOf(impulse.valueBy(neuron)) : "";
    const known = this.#shelves.get(topic);
    const shelf = known ?? new Shelf(topic, this.#space);
    // A copy, because the bytes may be a part of a larger buffer.
    const payload = impulse.bytes.slice();
    shelf.keep(key, { sequence, payload, fields: fieldsOf(impulse) ?? nothing });
    crossing.sequence += 1;
    impulse.label = this.#origin.label(sequence);
    // Not an unclaimed message: a program that starts later may subscribe to it.
    impulse.claim();
    if (known !== undefined) return false;
    this.#shelves.set(topic, shelf);
    this.watcher?.keepsFrom(topic, shelf);
    return true;
  }

  /** Removes the value of a key. Returns false if there is none. */
  withdraw(crossing: Crossing, key: string): boolean {
    const shelf = this.#shelves.get(crossing.topic);
    if (shelf?.has(key) !== true) return false;
    const withdrawn = shelf.withdraw(key, crossing.sequence++);
    if (withdrawn !== undefined) this.watcher?.withdrew(crossing.topic, withdrawn);
    return true;
  }
}
