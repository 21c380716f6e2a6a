/**
 * The values that have arrived later than their versions say. Either they were delayed, or a clock is
 * wrong. They stay disputed until a snapshot has given their ages.
 *
 * A younger age overrules the versions, and the sender ids of equal versions. A snapshot can be
 * delayed too, so the age of a durable or unreadable value counts from an acknowledged probe. A
 * replayed MQTT retained message has its sender's lowest possible version.
 */
import type { PlexusId } from "./control-messages.ts";
import { contradicts } from "./version.ts";
import { type HeldValue, hasTrueAge } from "./viewed-value.ts";

/** An age that contradicts a version is requested this often, since a reply may be delayed. */
const measuredCountMax = 3;

type Value = HeldValue<unknown>;

export class AgeDisputes {
  readonly #disputed = new Set<Value>();
  /** How many snapshots have given the age of a disputed value. */
  readonly #measuredCounts = new WeakMap<Value, number>();
  /** The values with a snapshot since their last request. Further ones may have waited in the same queue. */
  readonly #counted = new WeakSet<Value>();

  get isEmpty(): boolean {
    return this.#disputed.size === 0;
  }

  has(value: Value): boolean {
    return this.#disputed.has(value);
  }

  of(sender: PlexusId): Value[] {
    if (this.isEmpty) return [];
    return [...this.#disputed].filter((each) => each.sender === sender);
  }

  /** Compares a value with the others of its key. Either side may become disputed. */
  compare(value: Value, others: readonly Value[]): void {
    for (const other of others) {
      if (other.sender === value.sender) continue;
      this.#compareOneWay(value, other);
      this.#compareOneWay(other, value);
    }
  }

  #compareOneWay(low: Value, high: Value): void {
    if (!hasTrueAge(low) || !contradicts(low, low.keptAtMs, high)) return;
    if ((this.#measuredCounts.get(low) ?? 0) < measuredCountMax) this.#disputed.add(low);
  }

  /** The ages of a sender's disputed values have been requested. */
  requested(sender: PlexusId): void {
    for (const value of this.of(sender)) this.#counted.delete(value);
  }

  /** A snapshot has given the age of a value. */
  measured(value: Value): void {
    if (!this.#disputed.delete(value) || this.#counted.has(value)) return;
    this.#counted.add(value);
    this.#measuredCounts.set(value, (this.#measuredCounts.get(value) ?? 0) + 1);
  }

  /** The value has been replaced or removed. */
  delete(value: Value): void {
    this.#disputed.delete(value);
  }
}
