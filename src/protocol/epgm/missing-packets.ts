/**
 * Tracks the packets that a receiver lacks from one source, and the NAK state of each. The states
 * per sequence number are (RFC 3208, section 6):
 *
 *   back-off --(random time)--> NAK sent, wait for NCF --(NCF)--> wait for data --(RDATA)--> done
 *
 * Another receiver's NAK, or the NCF for it, suppresses this receiver's NAK, but only every other
 * time, because either may be forged. NAKs are repeated up to a retry limit.
 */
import { distance, plus } from "./sequence.ts";

export interface RepairTimes {
  /** The longest random wait before a NAK. */
  readonly backOffMs: number;
  readonly ncfMs: number;
  readonly dataMs: number;
  /** After how many unanswered NAKs, or NCFs without data, a packet is given up. */
  readonly retriesMax: number;
}

/**
 * How many packets are requested at a time. The rest follow after a pause, because a source sends
 * repairs one by one.
 */
const requestedMax = 1_008;
const requestPauseMs = 10;

/** The estimated memory for each missing packet. */
const gapBytes = 96;

type State = "back-off" | "wait-ncf" | "wait-data";

interface Gap {
  readonly sequence: number;
  state: State;
  dueMs: number;
  retries: number;
  /** Whether another receiver's NAK may suppress this receiver's NAK in this round. */
  isSuppressible: boolean;
}

export interface Due {
  /** The sequence numbers to request now. */
  readonly requested: readonly number[];
  /** The highest number whose retries are exhausted. It and all before it must be given up. */
  readonly exhausted: number | undefined;
}

const nothingDue: Due = { requested: [], exhausted: undefined };

export class MissingPackets {
  readonly #times: RepairTimes;
  readonly #random: () => number;
  readonly #gaps = new Map<number, Gap>();
  /** A lower bound of the time when the next packet is due. */
  #deadlineMs = Number.POSITIVE_INFINITY;

  constructor(times: RepairTimes, random: () => number) {
    this.#times = times;
    this.#random = random;
  }

  get size(): number {
    return this.#gaps.size;
  }

  /** An estimate of the memory used. */
  get bytes(): number {
    return this.#gaps.size * gapBytes;
  }

  get deadlineMs(): number {
    return this.#gaps.size === 0 ? Number.POSITIVE_INFINITY : this.#deadlineMs;
  }

  has(sequence: number): boolean {
    return this.#gaps.has(sequence);
  }

  /**
   * Adds the packets from `first` to before `end`. One packet has revealed all of them, so they share
   * one back-off.
   */
  add(first: number, end: number, nowMs: number): void {
    const count = distance(first, end);
    if (count <= 0) return;
    const dueMs = this.#backOffEndsMs(nowMs);
    for (let index = 0; index < count; index += 1) {
      const sequence = plus(first, index);
      if (this.#gaps.has(sequence)) continue;
      this.#gaps.set(sequence, {
        sequence,
        state: "back-off",
        dueMs,
        retries: 0,
        isSuppressible: true,
      });
    }
    this.#updateDeadline(dueMs);
  }

  /**
   * Removes a packet that has arrived or is no longer wanted.
   * @returns Whether it was missing.
   */
  delete(sequence: number): boolean {
    if (!this.#gaps.delete(sequence)) return false;
    if (this.#gaps.size === 0) this.#deadlineMs = Number.POSITIVE_INFINITY;
    return true;
  }

  /** Removes the packets from `sequence` on, because they were never sent. */
  deleteFrom(sequence: number): void {
    for (const missing of this.#gaps.keys()) {
      if (distance(sequence, missing) >= 0) this.delete(missing);
    }
  }

  clear(): void {
    this.#gaps.clear();
    this.#deadlineMs = Number.POSITIVE_INFINITY;
  }

  /** Suppresses the NAK for a packet, because another receiver has requested it. */
  suppress(sequence: number, nowMs: number): void {
    const gap = this.#gaps.get(sequence);
    if (gap?.state !== "back-off" || !gap.isSuppressible) return;
    gap.isSuppressible = false;
    this.#enter(gap, "wait-ncf", nowMs + this.#times.ncfMs);
  }

  /** Handles the source's NCF for a packet. Further NCFs do not extend the wait. */
  confirm(sequence: number, nowMs: number): void {
    const gap = this.#gaps.get(sequence);
    if (gap === undefined || gap.state === "wait-data") return;
    if (gap.state === "back-off") {
      if (!gap.isSuppressible) return;
      gap.isSuppressible = false;
    }
    this.#enter(gap, "wait-data", nowMs + this.#times.dataMs);
  }

  /**
   * Advances the state of every packet whose timer has expired.
   * @returns The packets to request, and those to give up.
   */
  takeDue(nowMs: number): Due {
    if (nowMs < this.deadlineMs) return nothingDue;
    const requested: number[] = [];
    let exhausted: number | undefined;
    const backOffEndsMs = this.#backOffEndsMs(nowMs);
    this.#deadlineMs = Number.POSITIVE_INFINITY;
    for (const gap of this.#gaps.values()) {
      if (gap.dueMs > nowMs) {
        this.#updateDeadline(gap.dueMs);
      } else if (gap.state !== "back-off") {
        gap.retries += 1;
        if (gap.retries >= this.#times.retriesMax) exhausted = laterOf(exhausted, gap.sequence);
        this.#enter(gap, "back-off", backOffEndsMs);
      } else if (requested.length < requestedMax) {
        requested.push(gap.sequence);
        gap.isSuppressible = true;
        this.#enter(gap, "wait-ncf", nowMs + this.#times.ncfMs);
      } else {
        this.#enter(gap, "back-off", nowMs + requestPauseMs);
      }
    }
    return { requested, exhausted };
  }

  /** The first packet that the source has confirmed with an NCF, but not yet repaired. */
  firstConfirmed(): number | undefined {
    for (const { sequence, state } of this.#gaps.values()) {
      if (state === "wait-data") return sequence;
    }
    return undefined;
  }

  /** The back-off is at least 1 ms, so that some time passes between two attempts. */
  #backOffEndsMs(nowMs: number): number {
    return nowMs + 1 + this.#random() * (this.#times.backOffMs - 1);
  }

  #enter(gap: Gap, state: State, dueMs: number): void {
    gap.state = state;
    gap.dueMs = dueMs;
    this.#updateDeadline(dueMs);
  }

  #updateDeadline(dueMs: number): void {
    if (dueMs < this.#deadlineMs) this.#deadlineMs = dueMs;
  }
}

function laterOf(left: number | undefined, right: number): number {
  return left === undefined || distance(left, right) > 0 ? right : left;
}
