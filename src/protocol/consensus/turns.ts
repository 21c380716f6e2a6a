/**
 * Queues the types that wait for a ballot, because only a limited number of ballots run at a time.
 * First addresses go before moves, because the application is waiting for them. A delayed type does
 * not block other types.
 */
import { Yields } from "./yields.ts";

interface Later {
  fromMs: number;
  readonly yields: Yields;
}

export class Turns {
  readonly #firstAddresses = new Set<string>();
  readonly #moves = new Set<string>();
  /** Delayed types, each with the end of its delay. */
  readonly #later = new Map<string, Later>();
  #laterMs = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#firstAddresses.size + this.#moves.size + this.#later.size;
  }

  /** When the next type is ready; in the past if one is ready now. */
  get deadlineMs(): number {
    if (this.#firstAddresses.size > 0 || this.#moves.size > 0) return Number.NEGATIVE_INFINITY;
    return this.#laterMs;
  }

  has(typeName: string): boolean {
    return (
      this.#firstAddresses.has(typeName) || this.#moves.has(typeName) || this.#later.has(typeName)
    );
  }

  /** Adds a type that needs its first address. */
  addFirst(typeName: string): void {
    this.#firstAddresses.add(typeName);
  }

  addLater(typeName: string, fromMs: number): void {
    this.#later.set(typeName, { fromMs, yields: new Yields() });
    this.#laterMs = Math.min(this.#laterMs, fromMs);
  }

  /** Delays a type until at least `fromMs`, because a rival has started a ballot for it. */
  putOff(typeName: string, rival: bigint, fromMs: number): void {
    const later = this.#later.get(typeName);
    if (later === undefined || !later.yields.take(rival)) return;
    later.fromMs = Math.max(later.fromMs, fromMs);
  }

  delete(typeName: string): void {
    this.#firstAddresses.delete(typeName);
    this.#moves.delete(typeName);
    this.#later.delete(typeName);
  }

  /** Removes and returns the next type that is ready, if any. */
  shift(nowMs: number): string | undefined {
    this.#admit(nowMs);
    const queue = this.#firstAddresses.size > 0 ? this.#firstAddresses : this.#moves;
    const [typeName] = queue;
    if (typeName !== undefined) queue.delete(typeName);
    return typeName;
  }

  #admit(nowMs: number): void {
    if (nowMs < this.#laterMs) return;
    this.#laterMs = Number.POSITIVE_INFINITY;
    for (const [typeName, { fromMs }] of this.#later) {
      if (fromMs <= nowMs) {
        this.#later.delete(typeName);
        this.#moves.add(typeName);
      } else {
        this.#laterMs = Math.min(this.#laterMs, fromMs);
      }
    }
  }
}
