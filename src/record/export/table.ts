/** The table of one type: its columns, its counts, and its rows in the spool. */
import { columnsMax, Fields } from "./fields.ts";
import { UniqueNames } from "./names.ts";
import type { Settings } from "./options.ts";
import type { Cell, Row, Sheet } from "./row.ts";
import type { Spool } from "./spool.ts";

export const entityTopic: RegExp = /^plexo\.devices\.(?:Reading|Flag|Text)\.json$/;
const firstHeadings = [/^(?:time|UTC offset) \(/, /^name$/, /^value(?: |$)/, /^note$/, /^/];

function rankOf(heading: string): number {
  return firstHeadings.findIndex((pattern) => pattern.test(heading));
}

export type SheetColumn = readonly [heading: string, read: (row: Row) => Cell];

/** Reads the messages of one schema. */
export interface Reader {
  /** Why none of them can be decoded. */
  readonly failure: string | undefined;
  readonly decode: (payload: Uint8Array) => readonly Cell[];
}

/** What is the same for all messages of one sender. */
export interface Source {
  readonly name: string | null;
  readonly isKept: boolean;
  /** That of its last message, until a value of it becomes stale. */
  sequence?: number | undefined;
}

export class Table {
  readonly topic: string;
  readonly fields: Fields = new Fields();
  /** By the id of the schema. */
  readonly readers: Map<string | undefined, Reader> = new Map();
  readonly sources: Map<string | undefined, Source> = new Map();
  undecodedCount = 0;
  /** Why the first undecoded message has failed. */
  failure: string | undefined;
  lostCount = 0;
  readonly #spool: Spool;
  readonly #offsets = new Set<number>();
  readonly #variedNames = new Set<string>();
  readonly #columnsWithStats = new Set<number>();
  #rowCount = 0;
  #hasKeys = false;

  constructor(topic: string, spool: Spool) {
    this.topic = topic;
    this.#spool = spool;
  }

  add(row: Row): void {
    const [, offsetMs, key] = row;
    this.#offsets.add(offsetMs);
    this.#hasKeys ||= key !== null;
    row[7]?.forEach((_, column) => void this.#columnsWithStats.add(column));
    this.#rowCount += 1;
    this.#spool.add(this.topic, row);
  }

  /** Returns the note for a row whose means mix several texts of these columns. */
  noteOfVaried(columns: readonly number[]): string | undefined {
    const names = columns.map((column) => this.fields.columns[column]?.name ?? "");
    for (const name of names) this.#variedNames.add(name);
    return names.length > 0 ? `mixed: ${names.join(", ")}` : undefined;
  }

  get warnings(): readonly string[] {
    const warnings: string[] = [];
    if (this.undecodedCount > 0) {
      warnings.push(`${countOf(this.undecodedCount, "message")} not decoded: ${this.failure}`);
    }
    if (this.lostCount > 0) warnings.push(`${countOf(this.lostCount, "message")} lost`);
    if (this.#variedNames.size > 0) {
      const names = [...this.#variedNames].slice(0, 10);
      const options = names.map(
        (name) => `--by ${/^[\w.]+$/.test(name) ? name : JSON.stringify(name)}`,
      );
      warnings.push(
        `some means mix several values of ${names.join(", ")}, so those cells are empty; split the rows with ${options.join(" or ")}`,
      );
    }
    if (this.fields.hasOverflowed) {
      warnings.push(`the column "other fields" holds what does not fit into ${columnsMax} columns`);
    }
    return warnings.map((warning) => `${this.topic}: ${warning}`);
  }

  /** Call it after the last row has been flushed. `leading` columns follow the time. */
  toSheet({ zone, everyMs, by, stats }: Settings, leading: readonly SheetColumn[] = []): Sheet {
    const columns: SheetColumn[] = [[`time (${zone.name})`, (row) => row[0]]];
    // When the clock is set back, only the offset tells the two passes of an hour apart.
    if (this.#offsets.size > 1) columns.push(["UTC offset (h)", (row) => row[1] / 3_600_000]);
    columns.push(...leading);
    if (this.#hasKeys) columns.push(["key", (row) => row[2]]);
    columns.push(["sender", (row) => row[3]]);
    if (everyMs !== undefined) columns.push(["messages", (row) => row[4]]);
    columns.push(["note", (row) => row[5]]);
    for (const [column, { name, unit }] of this.fields.columns.entries()) {
      const suffix = unit === undefined ? "" : ` (${unit})`;
      columns.push([name + suffix, (row) => row[6][column] ?? null]);
      for (const stat of this.#columnsWithStats.has(column) && !by.includes(name) ? stats : []) {
        columns.push([`${name} ${stat}${suffix}`, (row) => row[7]?.[column]?.[stat] ?? null]);
        if (stat === "weighted")
          columns.push([`${name} coverage`, (row) => row[7]?.[column]?.coverage ?? null]);
      }
    }
    // In the order of the message, ten columns about the device would precede its value.
    if (entityTopic.test(this.topic)) columns.sort(([one], [other]) => rankOf(one) - rankOf(other));
    const names = new UniqueNames();
    const readers = columns.map(([, read]) => read);
    const { topic } = this;
    const spool = this.#spool;
    return {
      topic,
      headings: columns.map(([heading]) => names.take(heading)),
      rowCount: this.#rowCount,
      async *batches() {
        for await (const rows of spool.read(topic)) {
          // In slices, since a row has all columns, however few of them are filled.
          for (let start = 0; start < rows.length; start += 500) {
            yield rows.slice(start, start + 500).map((row) => readers.map((read) => read(row)));
          }
        }
      },
    };
  }
}

export function countOf(count: number, noun: string): string {
  return `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;
}
