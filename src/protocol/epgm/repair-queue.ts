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
const requestersMax = 32;

/** The result of a NAK. */
export interface NakResult {
  /** The sequence numbers to confirm with an NCF. */
  readonly confirmed: readonly number[];
  /** How many packets were requested for the first time. */
  readonly newCount: number;
  /** How many packets are not in the window. */
  readonly absentCount: number;
}

export class RepairQueue {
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
  request(requester: string, sequences: readonly number[], nowMs: number): NakResult {
    const confirmed: number[] = [];
    let newCount = 0;
    let absentCount = 0;
    for (const sequence of sequences) {
      const entry = this.#window.get(sequence);
      if (entry === undefined) {
        absentCount += 1;
        continue;
      }
      // Queue the packet even if another receiver's NAK for it was just confirmed, because that
      // receiver may have many repairs ahead of it.
      if (nowMs >= entry.repairedMs + pauseMs && !this.#add(requester, sequence)) continue;
      if (nowMs < Math.max(entry.confirmedMs, entry.repairedMs) + pauseMs) continue;
      if (entry.confirmedMs === Number.NEGATIVE_INFINITY) newCount += 1;
      entry.confirmedMs = nowMs;
      confirmed.push(sequence);
    }
    return { confirmed, newCount, absentCount };
  }

  /** The next packet to repair, if any. Skips packets that have left the window. */
  next(): { readonly sequence: number; readonly packet: Uint8Array } | undefined {
    for (const [requester, waiting] of this.#waiting) {
      for (const sequence of waiting) {
        const entry = this.#window.get(sequence);
        if (entry !== undefined) return { sequence, packet: entry.packet };
        waiting.delete(sequence);
      }
      this.#waiting.delete(requester);
    }
    return undefined;
  }

  /**
   * Records that a repair was multicast, which serves all its requesters. Moves the first requester
   * to the back of the queue.
   */
  markRepaired(sequence: number, nowMs: number): void {
    const entry = this.#window.get(sequence);
    if (entry !== undefined) entry.repairedMs = nowMs;
    for (const waiting of this.#waiting.values()) waiting.delete(sequence);
    const [first] = this.#waiting;
    if (first === undefined) return;
    const [requester, waiting] = first;
    this.#waiting.delete(requester);
    if (waiting.size > 0) this.#waiting.set(requester, waiting);
  }

  clear(): void {
    this.#waiting.clear();
  }

  /** @returns false if there is no room. */
  #add(requester: string, sequence: number): boolean {
    const waiting = this.#waiting.get(requester) ?? new Set();
    if (waiting.has(sequence)) return true;
    if (waiting.size >= waitingMax) return false;
    if (waiting.size === 0) {
      if (this.#waiting.size >= requestersMax && !this.#waiting.has(requester)) return false;
      this.#waiting.set(requester, waiting);
    }
    waiting.add(sequence);
    return true;
  }
}
