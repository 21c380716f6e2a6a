/**
 * A pass of the recorder's clock lasts until that clock is set back. Two passes can have the same
 * times, so send times order late events only within one pass.
 */
import type { Part } from "../file/part.ts";
import { overlaps, type Span, stepOf } from "../file/periods.ts";
import type { RecordedPeriod } from "../file/types.ts";
import { errorMsMax } from "./pending-order.ts";

interface Period {
  readonly firstMs: number;
  lastMs: number;
}

/** Takes the times of a part's events or chunks, in their order, and returns their pass. */
export type PassCounter = (firstMs: number, lastMs?: number) => number;

export class Passes {
  /** For each pass, the periods between its forward steps. */
  readonly #periods: Period[][] = [];
  readonly #passesByPart = new Map<Part, readonly [first: number, last: number]>();

  constructor(parts: readonly Part[]) {
    for (const part of parts) {
      const passes = part.all.periods.map((period, index) => this.#add(period, index > 0));
      this.#passesByPart.set(part, [passes[0] ?? this.last, this.last]);
    }
  }

  get last(): number {
    return Math.max(0, this.#periods.length - 1);
  }

  counterOf(part: Part): PassCounter {
    const [first, last] = this.#passesByPart.get(part) ?? [0, 0];
    let pass = first;
    let previousMs = -Infinity;
    return (firstMs, lastMs = firstMs) => {
      if (firstMs < previousMs && pass < last) pass += 1;
      previousMs = lastMs;
      return pass;
    };
  }

  /** The pass in which a late event was sent: the latest that has its time, or else the first that skips it. */
  sentIn(sentMs: number, recordedPass: number): number {
    let skipping = recordedPass;
    for (let pass = recordedPass; pass >= 0; pass--) {
      if (this.#has(pass, sentMs, sentMs)) return pass;
      if (this.#reaches(pass, { fromMs: sentMs, toMs: sentMs })) skipping = pass;
    }
    return skipping;
  }

  /** False if `sentIn` gives another pass for all events that a part has with these send times. */
  mayHave(pass: number, part: Part, sent: Span): boolean {
    const [first, last] = this.#passesByPart.get(part) ?? [0, 0];
    if (pass > last || !this.#reaches(pass, sent)) return false;
    for (let later = first; later > pass; later--)
      if (this.#has(later, sent.fromMs, sent.toMs)) return false;
    return true;
  }

  #has(pass: number, fromMs: number, toMs: number): boolean {
    const periods = this.#periods[pass] ?? [];
    return periods.some(({ firstMs, lastMs }) => firstMs <= fromMs && toMs <= lastMs);
  }

  /** The first pass also takes all that was sent before it. */
  #reaches(pass: number, span: Span): boolean {
    const periods = this.#periods[pass] ?? [];
    const firstMs = pass === 0 ? -Infinity : (periods[0]?.firstMs ?? Infinity);
    return overlaps({ firstMs, lastMs: periods.at(-1)?.lastMs ?? -Infinity }, span);
  }

  /** @returns The pass of the period. */
  #add({ firstMs, lastMs }: RecordedPeriod, isStep: boolean): number {
    const periods = this.#periods.at(-1);
    const previous = periods?.at(-1);
    if (periods === undefined || previous === undefined) this.#periods.push([{ firstMs, lastMs }]);
    else if (firstMs < previous.lastMs) {
      // A message can be sent shortly before the first event of a pass, as that event itself is.
      const earlyMs = Math.min(previous.lastMs - firstMs, errorMsMax);
      this.#periods.push([{ firstMs: firstMs - earlyMs, lastMs }]);
    } else if (isStep || stepOf(previous.lastMs, { timeMs: firstMs }) !== undefined) {
      periods.push({ firstMs, lastMs });
    } else previous.lastMs = lastMs;
    return this.last;
  }
}
