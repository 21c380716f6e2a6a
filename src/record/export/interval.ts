/** Merges what happened to one series within one interval into a row. */
import type { Skipped } from "../../inspect/monitor/events.ts";
import { Totals } from "../rollup/totals.ts";
import type { Cell, Row, Stats } from "./row.ts";

export type Cells = readonly (Cell | undefined)[];

export class IntervalRow {
  undecodedCount = 0;
  lostCount = 0;
  /** The last change of freshness. */
  status: string | undefined;
  /** The sender of the value in effect, unless that is kept, or outlasts an outage. */
  sender: string | undefined;
  #messageCount = 0;
  /** A snapshot may be hours old, so the mean takes it only if the interval has no message. */
  snapshot: { readonly cells: Cells; readonly timeMs: number } | undefined;
  readonly #numbers: (Totals | undefined)[] = [];
  /** The last cells that are no numbers, and the columns in which texts differ. */
  readonly #texts: Cell[] = [];
  #varied: Set<number> | undefined;
  #previous: Cells | undefined;
  /** The value in effect, and the time from which it has yet to be weighed. */
  #held: Cells | undefined;
  #heldMs = 0;

  get isEmpty(): boolean {
    const count = this.#messageCount + this.lostCount;
    return count === 0 && !(this.snapshot ?? this.#previous ?? this.status);
  }

  /** @param cells Empty for a message that was not decoded. */
  add(cells: Cells): void {
    this.#messageCount += 1;
    this.#addTexts(cells);
    for (let column = 0; column < cells.length; column += 1) {
      const cell = cells[column];
      if (typeof cell === "number") this.#totalsOf(column).add(cell);
    }
  }

  /**
   * Adds what lies between the first message of a run and its last, which follows at `timeMs`.
   * @param columns One for each field of the run.
   */
  addSkipped({ count, sinceMs, run }: Skipped, columns: readonly number[], timeMs: number): void {
    this.#messageCount += count;
    this.#heldMs = timeMs;
    for (const [at, column] of columns.entries()) {
      this.#totalsOf(column).merge(run?.totals[at] ?? [], count, timeMs - sinceMs);
    }
  }

  /** Weighs the value in effect up to `timeMs`, and replaces it. */
  hold(cells: Cells | undefined, timeMs: number): void {
    const held = this.#held;
    const heldMs = timeMs - this.#heldMs;
    this.#held = cells;
    this.#heldMs = timeMs;
    if (held === undefined || heldMs <= 0) return;
    this.#addTexts(held);
    for (let column = 0; column < held.length; column += 1) {
      const cell = held[column];
      if (typeof cell === "number") this.#totalsOf(column).weigh(cell, heldMs);
    }
  }

  /** Continues the value in effect across a step of the clock. */
  step(fromMs: number, toMs: number): void {
    this.hold(this.#held, fromMs);
    this.#heldMs = toMs;
  }

  /** @param noteOf Returns the note about the columns whose text varies within the row's means. */
  finish(lengthMs: number, noteOf: (varied: readonly number[]) => string | undefined): Tail {
    if (this.#messageCount === 0 && this.snapshot) this.add(this.snapshot.cells);
    const cells = this.#texts;
    const hasNumbers = this.#numbers.length > 0;
    const varied = [...(this.#varied ?? [])].filter((at) => hasNumbers && !this.#numbers[at]);
    for (const column of varied) cells[column] = null;
    const stats: Stats[] = [];
    for (const [column, numbers] of this.#numbers.entries()) {
      if (numbers === undefined) continue;
      const { count, mean, weightMs, weighted, min, max } = numbers;
      cells[column] = count > 0 ? numbers.rounded(mean) : null;
      const coverage = Math.min(1, +(weightMs / lengthMs).toPrecision(4));
      stats[column] = {
        weighted: weightMs > 0 ? numbers.rounded(weighted) : null,
        coverage,
        min,
        max,
      };
    }
    const notes = [
      this.status,
      this.undecodedCount > 0 ? `${this.undecodedCount} not decoded` : undefined,
      this.lostCount > 0 ? `${this.lostCount} lost` : undefined,
      noteOf(varied),
    ];
    return [this.#messageCount, notes.filter(Boolean).join(", ") || null, cells, stats];
  }

  #totalsOf(column: number): Totals {
    return (this.#numbers[column] ??= new Totals());
  }

  #addTexts(cells: Cells): void {
    const previous = this.#previous;
    if (cells === previous || cells.length === 0) return;
    this.#previous = cells;
    for (let column = Math.max(cells.length, previous?.length ?? 0) - 1; column >= 0; column -= 1) {
      const cell = cells[column];
      if (typeof cell === "number" || cell === previous?.[column]) continue;
      if (cell !== undefined) this.#texts[column] = cell;
      if (previous === undefined || this.#varied?.has(column)) continue;
      if (isName(cell) || isName(previous[column])) (this.#varied ??= new Set()).add(column);
    }
  }
}

type Tail = [messageCount: Row[4], note: Row[5], cells: Cell[], stats: Stats[]];

/** A text may tell what the numbers beside it belong to, unless it is a time. */
function isName(cell: Cell | undefined): boolean {
  return typeof cell === "string" && !/^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/.test(cell);
}
