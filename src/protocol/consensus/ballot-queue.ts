/**
 * Queues the types that wait for a ballot, because only a limited number of ballots run at a time.
 * First addresses go before moves, because the application is waiting for them. A delayed type does
 * not block other types.
 */
import { DeferralCounts } from "./deferral-counts.ts";

interface DelayedType {
  fromMs: number;
  readonly deferrals: DeferralCounts;
}

export class BallotQueue {
  readonly #firstAddresses = new Set<string>();
  readonly #moves = new Set<string>();
  /** Delayed types, each with the end of its delay. */
  readonly #delayed = new Map<string, DelayedType>();
  #nextDelayedMs = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#firstAddresses.size + this.#moves.size + this.#delayed.size;
  }

  /** When the next type is ready; in the past if one is ready now. */
  get deadlineMs(): number {
    if (this.#firstAddresses.size > 0 || this.#moves.size > 0) return Number.NEGATIVE_INFINITY;
    return this.#nextDelayedMs;
  }

  has(typeName: string): boolean {
    return (
      this.#firstAddresses.has(typeName) || this.#moves.has(typeName) || this.#delayed.has(typeName)
    );
  }

  /** Adds a type that needs its first address. */
  addFirst(typeName: string): void {
    this.#firstAddresses.add(typeName);
  }

  addDelayed(typeName: string, fromMs: number): void {
    this.#delayed.set(typeName, { fromMs, deferrals: new DeferralCounts() });
    this.#nextDelayedMs = Math.min(this.#nextDelayedMs, fromMs);
  }

  /** Delays a type until at least `fromMs`, because a rival has started a ballot for it. */
  defer(typeName: string, rival: bigint, fromMs: number): void {
    const delayed = this.#delayed.get(typeName);
    if (delayed === undefined || !delayed.deferrals.tryDefer(rival)) return;
    delayed.fromMs = Math.max(delayed.fromMs, fromMs);
  }

  delete(typeName: string): void {
    this.#firstAddresses.delete(typeName);
    this.#moves.delete(typeName);
    this.#delayed.delete(typeName);
  }

  /** Removes and returns the next type that is ready, if any. */
  shift(nowMs: number): string | undefined {
    this.#promoteDue(nowMs);
    const queue = this.#firstAddresses.size > 0 ? this.#firstAddresses : this.#moves;
    const [typeName] = queue;
    if (typeName !== undefined) queue.delete(typeName);
    return typeName;
  }

  #promoteDue(nowMs: number): void {
    if (nowMs < this.#nextDelayedMs) return;
    this.#nextDelayedMs = Number.POSITIVE_INFINITY;
    for (const [typeName, { fromMs }] of this.#delayed) {
      if (fromMs <= nowMs) {
        this.#delayed.delete(typeName);
        this.#moves.add(typeName);
      } else {
        this.#nextDelayedMs = Math.min(this.#nextDelayedMs, fromMs);
      }
    }
  }
}
