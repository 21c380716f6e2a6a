/**
 * Records from which segments each payload recently arrived, and how often, for topics without
 * message ids.
 *
 * The table has a fixed size, so with more payloads than slots it holds a sample. A payload is
 * identified by its key, a hash of topic and bytes.
 */
import { RateCounter } from "./rate-counter.ts";

/** How many payloads the table holds. */
export const slotsMax = 16_384;
// One new payload in this many takes over an occupied slot. The others are ignored, so that a
// looping payload among many others is still in the table when it returns.
const collisionsPerTakeover = 16;

/** The history of a payload, including its latest arrival. */
export interface PayloadHistory<Segment> {
  readonly times: number;
  /** How many times in a row the payload came from the same segment. */
  readonly timesInRow: number;
  /** The segment of the previous arrival; undefined the first time. */
  readonly before: Segment | undefined;
  /** The payload's arrival rate from each segment. */
  readonly bySegment: ReadonlyMap<Segment, RateCounter>;
}

/** Segments are compared by identity. */
export class ArrivalSample<Segment extends object> {
  readonly #slots = new Map<number, Slot<Segment>>();
  #collisionCount = 0;

  /**
   * Records a payload.
   * @returns undefined if the payload is not in the sample.
   */
  add(key: number, from: Segment, nowMs: number): PayloadHistory<Segment> | undefined {
    const slot = this.#slotFor(key);
    slot?.add(from, nowMs);
    return slot;
  }

  /** Discards all entries, and with them the references to segments that are gone. */
  clear(): void {
    this.#slots.clear();
  }

  #slotFor(key: number): Slot<Segment> | undefined {
    const index = key % slotsMax;
    const known = this.#slots.get(index);
    if (known?.key === key) return known;
    if (known !== undefined && ++this.#collisionCount % collisionsPerTakeover !== 0)
      return undefined;
    const slot = new Slot<Segment>(key);
    this.#slots.set(index, slot);
    return slot;
  }
}

class Slot<Segment> implements PayloadHistory<Segment> {
  readonly key: number;
  readonly bySegment = new Map<Segment, RateCounter>();
  times = 0;
  timesInRow = 0;
  before: Segment | undefined;
  #last: Segment | undefined;

  constructor(key: number) {
    this.key = key;
  }

  add(from: Segment, nowMs: number): void {
    this.times += 1;
    this.timesInRow = from === this.#last ? this.timesInRow + 1 : 1;
    this.before = this.#last;
    this.#last = from;
    let rate = this.bySegment.get(from);
    if (rate === undefined) {
      rate = new RateCounter();
      this.bySegment.set(from, rate);
    }
    rate.add(nowMs);
  }
}
