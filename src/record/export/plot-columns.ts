/** The rows of a plot's table, and the cells of one line in them. */

import type { Skipped } from "../../inspect/monitor/events.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { Span } from "../file/periods.ts";
import { Totals } from "../rollup/totals.ts";
import { intervalAt, isSameInterval, type ZonedInterval } from "./intervals.ts";
import type { Settings } from "./options.ts";
import type { Cell } from "./row.ts";

/** All intervals of a span, including the one in which it ends. */
export class Grid {
  readonly rows: (ZonedInterval & { readonly startMs: number })[] = [];

  constructor({ fromMs, toMs }: Span, everyMs: number, settings: Settings) {
    for (let startMs = fromMs; startMs <= toMs; ) {
      const interval = intervalAt(startMs, everyMs, settings);
      const last = this.rows.at(-1);
      if (last && isSameInterval(last, interval, everyMs)) last.endMs = interval.endMs;
      else this.rows.push({ ...interval, startMs });
      startMs = interval.endMs;
    }
  }

  /** Returns -1 for a time before the span. */
  indexAt(timeMs: number): number {
    let [before, after] = [-1, this.rows.length];
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if ((this.rows[middle]?.startMs ?? 0) <= timeMs) before = middle;
      else after = middle;
    }
    return before;
  }
}

export class PlotColumn {
  /** False for a line that slopes from one reading to the next. */
  isStep = false;
  readonly #grid: Grid;
  readonly #numbers = new Map<number, Totals>();
  readonly #texts = new Map<number, string>();

  constructor(grid: Grid) {
    this.#grid = grid;
  }

  get hasNumbers(): boolean {
    return this.#numbers.size > 0;
  }

  addReading(timeMs: number, cell: NonNullable<Cell>): void {
    const index = this.#grid.indexAt(timeMs);
    if (typeof cell === "string") this.#texts.set(index, cell);
    else this.#totalsAt(index).add(Number(cell));
  }

  addRun({ count, sinceMs, untilMs }: Skipped, stored: readonly number[]): void {
    this.#totalsAt(this.#grid.indexAt(untilMs)).merge(stored, count, untilMs - sinceMs);
  }

  /** Adds the line from `first` at the start of a span to `last` at its end. */
  draw({ fromMs, toMs }: Span, first: NonNullable<Cell>, last: Cell = first): void {
    const slope = (Number(last) - Number(first)) / (toMs - fromMs);
    for (let index = Math.max(0, this.#grid.indexAt(fromMs)); ; index += 1) {
      const row = this.#grid.rows[index];
      if (row === undefined || row.startMs >= toMs) return;
      const startMs = Math.max(row.startMs, fromMs);
      const lengthMs = Math.min(row.endMs, toMs) - startMs;
      const rise = slope * (startMs - fromMs + lengthMs / 2);
      if (typeof first === "string") this.#texts.set(index, first);
      else this.#totalsAt(index).weigh(Number(first) + rise, lengthMs);
    }
  }

  /** Takes over the cells of the line that continues this one. */
  absorb(later: PlotColumn): void {
    for (const [index, text] of later.#texts) this.#texts.set(index, text);
    for (const [index, { stored, count, weightMs }] of later.#numbers) {
      this.#totalsAt(index).merge(stored, count, weightMs);
    }
  }

  cellAt(index: number): Cell {
    // Among numbers, a text such as "NaN" is a gap.
    if (!this.hasNumbers) return this.#texts.get(index) ?? null;
    const totals = this.#numbers.get(index);
    if (totals === undefined) return null;
    const isWeighted = totals.count === 0 || (this.isStep && totals.weightMs > 0);
    return totals.rounded(isWeighted ? totals.weighted : totals.mean);
  }

  #totalsAt(index: number): Totals {
    return obtain(this.#numbers, index, () => new Totals());
  }
}
