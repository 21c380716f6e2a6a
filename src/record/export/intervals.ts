/** Divides time into intervals, and gives each series a row in each. */

import type { MessageEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import { type Cells, IntervalRow } from "./interval.ts";
import type { Settings } from "./options.ts";
import { columnsOfRun, SplitRuns } from "./rollups.ts";
import type { Source, Table } from "./table.ts";

const hourMs = 3_600_000;
const rowsMax = 250_000;

/** The values of one sender and key. */
class Series {
  /** The rows of the current interval, by the result of `groupOf`. */
  readonly rows = new Map<string, IntervalRow>();
  /** The program that sent the last value, and that value's group of rows. */
  id: string | undefined;
  group = "";
  /** The sequence number of its snapshot that has counted as a message of the current interval. */
  counted: number | undefined;
  /** That of its last message. */
  sequence = -1;
  /** The time of its last message; undefined if a status has followed that. */
  lastMs: number | undefined;
  /** Where the run ends that its last message has begun. */
  skipsTo: number | undefined;
  /** The kept value, if later intervals need it. */
  kept: Cells | undefined;
  isFresh = false;
}

export class Intervals {
  readonly #splitRuns = new SplitRuns();
  readonly #settings: Settings;
  readonly #everyMs: number;
  readonly #weighs: boolean;
  /** By table, sender's name and key. */
  readonly #series = new Map<Table, Map<string | null, Map<string | undefined, Series>>>();
  /** The current interval: its start on the zone's clock, and its span. The end may be extended. */
  #clockMs = Number.NaN;
  #offsetMs = 0;
  #startMs = -Infinity;
  #endMs = -Infinity;
  #nowMs = -Infinity;
  #rowCount = 0;
  #note: string | undefined;

  constructor(settings: Settings, everyMs: number) {
    this.#settings = settings;
    this.#everyMs = everyMs;
    this.#weighs = settings.stats.length > 0;
  }

  /** Returns false if it has ended an interval, and must be called again. */
  advanceTo(timeMs: number): boolean {
    if (timeMs < this.#nowMs) this.step(timeMs, "clock set back");
    if (timeMs < this.#endMs) {
      this.#nowMs = timeMs;
      return true;
    }
    const isOpen = this.#rowCount > 0;
    this.#moveTo(isOpen ? this.#endMs : timeMs, isOpen ? this.#endMs : timeMs);
    return !isOpen;
  }

  /** The clock has jumped. No value is weighed for the time between, and no row is made for it. */
  step(toMs: number, note: string): void {
    this.#note = note;
    this.#moveTo(this.#nowMs, toMs);
    this.#note = note;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Ends the last interval. @throws {SplitRunError} */
  end(): void {
    this.#splitRuns.check();
    this.#flush(this.#nowMs, Number.NaN);
  }

  addMessage(table: Table, source: Source, event: MessageEvent, cells: Cells): IntervalRow {
    const { timeMs, sender, role, key, sequence = -1 } = event;
    const isKept = source.isKept || key !== undefined;
    const { by } = this.#settings;
    const series = this.#seriesOf(table, source.name, key);
    const group = by.length > 0 ? groupOf(table, by, cells) : "";
    const row = this.#rowOf(series, group);
    if (event.skipped !== undefined) {
      const { counted = -Infinity } = series;
      const hasCounted = series.sequence < counted && counted < sequence;
      const { sinceMs, untilMs } = event.skipped;
      const isCut =
        sinceMs < this.#startMs || sender !== series.id || series.skipsTo !== event.sequence;
      const isMoved = sinceMs !== series.lastMs || untilMs !== timeMs;
      if (hasCounted || isCut || isMoved) this.#splitRuns.add(event.skipped);
      row.addSkipped(event.skipped, columnsOfRun(event, cells, table.fields, by), timeMs);
    }
    series.sequence = sequence;
    series.lastMs = timeMs;
    series.skipsTo = event.skipsTo;
    // Programs with one name share a series, which stays with the newer value.
    if (event.olderThan !== undefined && event.olderThan === series.id) {
      if (role !== "snapshot") row.add(cells);
      return row;
    }
    if (row.status !== undefined) row.status = "fresh";
    // A snapshot that is newer than its sender's messages has overtaken its own, which may not follow.
    const isNews = role === "snapshot" && sequence > (source.sequence ?? Infinity);
    if (role === "snapshot" && !isNews) row.snapshot = { cells, timeMs };
    else if (sequence !== series.counted || sender !== series.id) row.add(cells);
    if (isNews || sender !== series.id) series.counted = isNews ? sequence : undefined;
    if (role !== "snapshot") source.sequence = event.sequence;
    row.sender = isKept || event.isContinued ? undefined : (sender ?? "");
    if (this.#weighs) {
      if (isKept && group !== series.group) series.rows.get(series.group)?.hold(undefined, timeMs);
      row.hold(cells, timeMs);
    }
    if (isKept && (this.#weighs || by.length > 0)) series.kept = cells;
    series.id = sender;
    series.group = group;
    series.isFresh = true;
    return row;
  }

  addStatus(table: Table, name: string | null, event: StatusEvent, note: string): void {
    const { status, timeMs } = event;
    const series = this.#seriesOf(table, name, event.key);
    // After a restart, the old program's value becomes stale while the series has the new one's.
    if (series.id !== undefined && series.id !== event.sender) return;
    const row = this.#rowOf(series, series.group);
    series.lastMs = undefined;
    row.status = note;
    series.isFresh = status === "fresh";
    if (status === "withdrawn" || status === "closed") series.kept = undefined;
    const sinceMs = series.isFresh ? timeMs : Math.min(event.sinceMs ?? timeMs, timeMs);
    // A snapshot that was already stale is no value of this interval.
    if (!series.isFresh && sinceMs <= (row.snapshot?.timeMs ?? 0)) row.snapshot = undefined;
    if (this.#weighs) row.hold(series.isFresh ? series.kept : undefined, sinceMs);
  }

  /** Ends the values of one program, or of all. Kept values have status events instead. */
  release(id?: string): void {
    for (const [, , , { rows }] of this.#weighs ? this.#all() : [])
      for (const row of rows.values())
        if (row.sender !== undefined && row.sender === (id ?? row.sender))
          row.hold(undefined, this.#nowMs);
  }

  addLoss(table: Table, count: number): void {
    this.#rowOf(this.#seriesOf(table, null, undefined), "").lostCount += count;
  }

  #moveTo(fromMs: number, toMs: number): void {
    const interval = intervalAt(toMs, this.#everyMs, this.#settings);
    const { clockMs, offsetMs, endMs } = interval;
    const current = { clockMs: this.#clockMs, offsetMs: this.#offsetMs, endMs: this.#endMs };
    if (isSameInterval(current, interval, this.#everyMs)) {
      for (const [, , , { rows }] of this.#all())
        for (const row of rows.values()) row.step(fromMs, toMs);
    } else {
      this.#flush(fromMs, toMs);
      this.#clockMs = clockMs;
      this.#offsetMs = offsetMs;
    }
    this.#startMs = this.#nowMs = toMs;
    this.#endMs = endMs;
  }

  /** Writes the rows, and begins those of the next interval with the kept values that are fresh. */
  #flush(endMs: number, nextMs: number): void {
    this.#rowCount = 0;
    let staleCount = 0;
    const [{ zone }, everyMs] = [this.#settings, this.#everyMs];
    const startMs = everyMs > hourMs ? this.#clockMs - this.#offsetMs : Number.NaN;
    const shiftMs = startMs ? zone.offsetMsAt(startMs) - zone.offsetMsAt(startMs + everyMs) : 0;
    for (const [table, name, key, series] of this.#all()) {
      for (const [group, row] of series.rows) {
        row.hold(undefined, endMs);
        if (row.isEmpty) continue;
        const [count, note, cells, stats] = row.finish(everyMs + shiftMs, (varied) =>
          [table.noteOfVaried(varied), this.#note].filter(Boolean).join(", "),
        );
        // "as": `groupOf` has written it. A row without a message needs these cells too.
        Object.assign(cells, JSON.parse(`{${group}}`) as object);
        const more = this.#weighs ? stats : [];
        table.add([this.#clockMs, this.#offsetMs, key ?? null, name, count, note, cells, more]);
      }
      series.rows.clear();
      series.counted = undefined;
      // Senders that never return must not fill the memory.
      if (!series.isFresh && ++staleCount > rowsMax) series.kept = undefined;
      if (series.kept === undefined) this.#series.get(table)?.get(name)?.delete(key);
      else if (this.#weighs && series.isFresh)
        this.#rowOf(series, series.group).hold(series.kept, nextMs);
      if (this.#series.get(table)?.get(name)?.size === 0) this.#series.get(table)?.delete(name);
    }
    this.#note = undefined;
  }

  *#all(): Iterable<[Table, string | null, string | undefined, Series]> {
    for (const [table, byName] of this.#series) {
      for (const [name, byKey] of byName) {
        for (const [key, series] of byKey) yield [table, name, key, series];
      }
    }
  }

  #seriesOf(table: Table, name: string | null, key: string | undefined): Series {
    return obtain(obtain(obtain(this.#series, table, newMap), name, newMap), key, newSeries);
  }

  #rowOf({ rows }: Series, group: string): IntervalRow {
    let row = rows.get(group);
    if (row !== undefined) return row;
    if (++this.#rowCount > rowsMax) {
      throw new UsageError(
        `one interval has more than ${rowsMax} keys or rows; choose a shorter one, or fewer topics`,
      );
    }
    rows.set(group, (row = new IntervalRow()));
    return row;
  }
}

export interface ZonedInterval {
  /** Its start on the zone's clock. */
  readonly clockMs: number;
  readonly offsetMs: number;
  /** Its end, or an earlier time at which the zone's offset changes. */
  endMs: number;
}

export function intervalAt(
  timeMs: number,
  everyMs: number,
  { zone, everyOffsetMs = 0 }: Settings,
): ZonedInterval {
  const offsetMs = zone.offsetMsAt(timeMs);
  const clockMs =
    Math.floor((timeMs + offsetMs - everyOffsetMs) / everyMs) * everyMs + everyOffsetMs;
  // With a fractional length, rounding could leave the end at the start.
  const endMs = zone.sameOffsetUntil(
    timeMs,
    Math.max(clockMs + everyMs - offsetMs, timeMs + 0.001),
  );
  return { clockMs, offsetMs, endMs };
}

/** An hour that the clock repeats has rows of its own, but a day of 25 hours is one day. */
export function isSameInterval(one: ZonedInterval, other: ZonedInterval, everyMs: number): boolean {
  return one.clockMs === other.clockMs && (one.offsetMs === other.offsetMs || everyMs > hourMs);
}

/** Returns the cells of the fields `by`, as the members of a JSON object. */
function groupOf({ fields }: Table, by: readonly string[], cells: Cells): string {
  let group = "";
  for (const name of by) {
    for (const column of fields.columnsOf(name)) {
      const cell = cells[column];
      if (cell !== undefined) group += `${group && ","}"${column}":${JSON.stringify(cell)}`;
    }
  }
  return group;
}

const newMap = <Key, Value>(): Map<Key, Value> => new Map();
const newSeries = (): Series => new Series();
