/**
 * Queues the repairs (RDATA) that a source must send. The queue serves requesters round-robin, each
 * in the order of its NAKs, so a receiver that requests everything does not starve the others.
 */
import type { TransmitWindow } from "./transmit-window.ts";

/** An NCF or repair sent this recently is still in flight, and is not repeated. */
const pauseMs = 10;

/** The maximum number of queued repairs per requester. The requester must repeat NAKs for more. */
const waitingMax = 1_024;

/** The maximum number of requesters with queued repairs. Others must repeat their NAKs. */
const askersMax = 32;

/** The result of a NAK. */
export interface Asked {
  /** The sequence numbers to confirm with an NCF. */
  readonly confirmed: readonly number[];
  /** How many packets were requested for the first time. */
  readonly newCount: number;
  /** How many packets are not in the window. */
  readonly absentCount: number;
}

export class Repairs {
  readonly #window: TransmitWindow;
  /** The waiting repairs by requester. The next one to serve comes first. */
  readonly #waiting = new Map<string, Set<number>>();

  constructor(window: TransmitWindow) {
    this.#window = window;
  }

  /**
   * Queues the repairs for a NAK.
   * @param requester The address of the NAK's sender.
   */
  ask(asker: string, sequences: readonly number[], nowMs: number): Asked {
    const confirmed: number[] = [];
    let newCount = 0;
    let absentCount = 0;
    for (const sequence of sequences) {
      const kept = this.#window.get(sequence);
      if (kept === undefined) {
        absentCount += 1;
        continue;
      }
      // Queue the packet even if another receiver's NAK for it was just confirmed, because that
      // receiver may have many repairs ahead of it.
      if (nowMs >= kept.repeatedMs + pauseMs && !this.#add(asker, sequence)) continue;
      if (nowMs < Math.max(kept.confirmedMs, kept.repeatedMs) + pauseMs) continue;
      if (kept.confirmedMs === Number.NEGATIVE_INFINITY) newCount += 1;
      kept.confirmedMs = nowMs;
      confirmed.push(sequence);
    }
    return { confirmed, newCount, absentCount };
  }

  /** The next packet to repair, if any. Skips packets that have left the window. */
  next(): { readonly sequence: number; readonly packet: Uint8Array } | undefined {
    for (const [asker, waiting] of this.#waiting) {
      for (const sequence of waiting) {
        const kept = this.#window.get(sequence);
        if (kept !== undefined) return { sequence, packet: kept.packet };
        waiting.delete(sequence);
      }
      this.#waiting.delete(asker);
    }
    return undefined;
  }

  /**
   * Records that a repair was multicast, which serves all its requesters. Moves the first requester
   * to the back of the queue.
   */
  repeated(sequence: number, nowMs: number): void {
    const kept = this.#window.get(sequence);
    if (kept !== undefined) kept.repeatedMs = nowMs;
    for (const waiting of this.#waiting.values()) waiting.delete(sequence);
    const [first] = this.#waiting;
    if (first === undefined) return;
    const [asker, waiting] = first;
    this.#waiting.delete(asker);
    if (waiting.size > 0) this.#waiting.set(asker, waiting);
  }

  clear(): void {
    this.#waiting.clear();
  }

  /** @returns false if there is no room. */
  #add(asker: string, sequence: number): boolean {
    const waiting = this.#waiting.get(asker) ?? new Set();
    if (waiting.has(sequence)) return true;
    if (waiting.size >= waitingMax) return false;
    if (waiting.size === 0) {
      if (this.#waiting.size >= askersMax && !this.#waiting.has(asker)) return false;
      this.#waiting.set(asker, waiting);
    }
    waiting.add(sequence);
    return true;
  }
}
