/**
 * A pass of the recorder's clock lasts until that clock is set back. Two passes can have the same
 * times, so send times order late events only within one pass.
 *
 * A late reading appears in the pass in which it was sent, with these exceptions:
 * - A reading from the last 5 s before the step appears after the step, which makes the repeated
 *   span that much longer for all senders.
 * - A reading that was sent earlier, and arrives after the step, has the new clock's time. It
 *   appears where the old clock had that time, so older values can follow it. The late readings of
 *   its key from in between move ahead with it and keep their times, which an export notes as a
 *   further step.
 * - A backlog that spans the step fills the repeated span only once. In the first pass, plots and
 *   weighted means hold its kept value through that span. If none of its readings follows the step,
 *   the outage's status is shown at the step.
 */
import type { Part } from "../file/part.ts";
import { isSetBack, pauseMsMax, type Span } from "../file/periods.ts";
import type { RecordedPeriod } from "../file/types.ts";
import { errorMsMax } from "./pending-order.ts";

interface Period {
  readonly firstMs: number;
  lastMs: number;
}

export class Passes {
  /** For each pass, the periods between its other steps. */
  readonly #periods: Period[][] = [];
  readonly #passesByPart = new Map<Part, readonly [first: number, last: number]>();

  constructor(parts: readonly Part[]) {
    const endMs = parts.findLast(({ all }) => !all.isEmpty)?.all.endMs ?? Infinity;
    for (const part of parts) {
      // No step is reported if a recorder starts with a clock that is ahead.
      const isAhead = !part.repeatsState && part.all.startMs > endMs;
      const passes = part.all.periods.map((each, index) => this.#add(each, index > 0 || isAhead));
      this.#passesByPart.set(part, [passes[0] ?? this.last, this.last]);
    }
  }

  get last(): number {
    return Math.max(0, this.#periods.length - 1);
  }

  /** The time of a pass's last event. */
  endMsOf(pass: number): number {
    return this.#periods[pass]?.at(-1)?.lastMs ?? Infinity;
  }

  /** @param setBackCount How often the clock was set back within the part before that point. */
  of(part: Part, setBackCount: number): number {
    const [first, last] = this.#passesByPart.get(part) ?? [0, 0];
    return Math.min(first + setBackCount, last);
  }

  /** The pass in which a late event was sent. */
  sentIn(sentMs: number, recordedPass: number): number {
    if (recordedPass === 0) return 0;
    const latest = this.latestWith({ fromMs: sentMs, toMs: sentMs }, recordedPass);
    if (latest !== undefined) return latest;
    // No clock has shown that time. A period that begins later than the recorded pass was ahead.
    const startMs = this.#periods[recordedPass]?.[0]?.firstMs ?? 0;
    const follows = ({ firstMs }: Period): boolean => sentMs < firstMs && firstMs <= startMs;
    return this.#periods.findIndex((each, pass) => pass === recordedPass || each.some(follows));
  }

  /** The latest pass up to `last` in which one period has a whole span. */
  latestWith({ fromMs, toMs }: Span, last: number): number | undefined {
    const hasSpan = ({ firstMs, lastMs }: Period): boolean => firstMs <= fromMs && toMs <= lastMs;
    for (let pass = last; pass >= 0; pass--) if (this.#periods[pass]?.some(hasSpan)) return pass;
    return undefined;
  }

  /** @returns The pass of the period. */
  #add({ firstMs, lastMs }: RecordedPeriod, isStep: boolean): number {
    const periods = this.#periods.at(-1) ?? [];
    const previous = periods.at(-1);
    if (previous === undefined) this.#periods.push([{ firstMs, lastMs }]);
    else if (isSetBack(previous.lastMs, firstMs)) {
      // A message can be sent shortly before the first event of a pass, as that event itself is.
      const earlyMs = Math.min(previous.lastMs - firstMs, errorMsMax);
      this.#periods.push([{ firstMs: firstMs - earlyMs, lastMs }]);
    } else if (isStep || firstMs - previous.lastMs > pauseMsMax) periods.push({ firstMs, lastMs });
    else previous.lastMs = Math.max(previous.lastMs, lastMs);
    return this.last;
  }
}
