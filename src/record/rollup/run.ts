/** Consecutive messages of one sender and key that differ only in their numbers. */
import type { MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import type { Column } from "../export/fields.ts";
import type { Cell } from "../export/row.ts";
import { Totals } from "./totals.ts";

export interface Placed {
  /** Its index among the events of the part. */
  readonly position: number;
  readonly event: MonitorEvent;
}

export interface Reading extends Placed {
  readonly event: MessageEvent;
  /** The time at which it belongs. */
  readonly timeMs: number;
  readonly arrival: "live" | "queued" | "fetched";
  readonly cells: readonly (Cell | undefined)[];
  /** The same array for all readings of one topic and schema. */
  readonly columns: readonly Column[];
  readonly hasSchema: boolean;
  readonly isKept: boolean;
}

interface Member {
  readonly reading: Reading;
  /** Of the run's earlier messages. */
  readonly count: number;
  readonly byteCount: number;
  /** Since the previous message. */
  readonly pauseMs: number;
}

interface Field {
  readonly column: number;
  readonly totals: Totals;
  lowest: Member;
  highest: Member;
}

/** A plot shows a long pause as a gap, unless the value is kept. A run must not hide that gap. */
const pause = { harmlessMs: 2_000, ratioMax: 4 };

export class Run {
  readonly #first: Member;
  #last: Member;
  readonly #fields: Field[];
  #shortestMs = Infinity;
  #longestMs = 0;

  constructor(reading: Reading) {
    const first = { reading, count: 0, byteCount: 0, pauseMs: 0 };
    this.#first = this.#last = first;
    this.#fields = reading.cells.flatMap((cell, column) =>
      typeof cell === "number"
        ? { column, totals: new Totals(), lowest: first, highest: first }
        : [],
    );
  }

  /** @returns False if the reading does not continue the run. */
  add(reading: Reading): boolean {
    const last = this.#last;
    const pauseMs = reading.timeMs - last.reading.timeMs;
    this.#shortestMs = Math.min(this.#shortestMs, pauseMs);
    this.#longestMs = Math.max(this.#longestMs, pauseMs);
    const pauseMsMax = Math.max(pause.harmlessMs, pause.ratioMax * this.#shortestMs);
    if (!reading.isKept && this.#longestMs > pauseMsMax) return false;
    if (!follows(last.reading, reading)) return false;
    const byteCount = last.byteCount + last.reading.event.payload.length;
    const next = { reading, count: last.count + 1, byteCount, pauseMs };
    for (const field of this.#fields) {
      const { column, totals } = field;
      if (last !== this.#first) totals.add(valueOf(last, column));
      totals.weigh(valueOf(last, column), pauseMs);
      if (valueOf(next, column) < valueOf(field.lowest, column)) field.lowest = next;
      if (valueOf(next, column) > valueOf(field.highest, column)) field.highest = next;
    }
    this.#last = next;
    return true;
  }

  /** Returns the first and the last message, and those with the extremes of each field. */
  finish(widthMs: number): Placed[] {
    const [first, last] = [this.#first, this.#last];
    const extremes = this.#fields.flatMap(({ lowest, highest }) => [lowest, highest]);
    const members = [...new Set([first, ...extremes, last])];
    if (members.length > last.count) return members.map(({ reading }) => reading);
    const { columns, hasSchema } = first.reading;
    const run = {
      fields: this.#fields.map(({ column }) => columns[column]?.name ?? ""),
      hasSchema,
      totals: this.#fields.map(({ totals }) => totals.stored),
    };
    members.sort((one, other) => one.count - other.count);
    return members.map(({ reading, count, byteCount, pauseMs }, at) => {
      const before = members[at - 1];
      if (before === undefined) return reading;
      const skipped = {
        count: count - before.count - 1,
        byteCount: byteCount - before.byteCount - before.reading.event.payload.length,
        sinceMs: before.reading.timeMs,
        untilMs: reading.timeMs,
        widthMs,
        run: reading === last.reading ? { ...run, pauseMs: Math.ceil(pauseMs) } : undefined,
      };
      return { position: reading.position, event: { ...reading.event, skipped } };
    });
  }
}

function valueOf({ reading }: Member, column: number): number {
  return Number(reading.cells[column]);
}

function follows(before: Reading, { event, cells, columns }: Reading): boolean {
  const { schema, schemaId, sequence = -Infinity } = before.event;
  if (columns !== before.columns || cells.length !== before.cells.length) return false;
  if (event.schema !== schema || event.schemaId !== schemaId) return false;
  if ((event.sequence ?? Infinity) <= sequence) return false;
  for (let column = 0; column < cells.length; column += 1) {
    const cell = cells[column];
    const other = before.cells[column];
    if (cell !== other && !(typeof cell === "number" && typeof other === "number")) return false;
  }
  return true;
}
