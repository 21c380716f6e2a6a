/** The table of one type: its columns, its counts, and its rows in the spool. */
import type { SchemaText } from "../../../plexus/network/description.ts";
import type { Decoder } from "../../schemas/payload-decoder.ts";
import { columnsMax, Fields } from "./fields.ts";
import { UniqueNames } from "./names.ts";
import type { Settings } from "./options.ts";
import type { Cell, Row, Sheet } from "./row.ts";
import type { Spool } from "./spool.ts";

const entityTopic = /^plexo\.devices\.(?:Reading|Flag|Text)\.json$/;
const firstHeadings = [/^(?:time|UTC offset) \(/, /^name$/, /^value(?: \(|$)/, /^note$/, /^/];

function rankOf(heading: string): number {
  return firstHeadings.findIndex((pattern) => pattern.test(heading));
}

export class Table {
  readonly topic: string;
  readonly fields: Fields = new Fields();
  /** A string is the reason why there is no decoder. */
  readonly decoders: Map<SchemaText | undefined, Decoder | string> = new Map();
  undecodedCount = 0;
  /** Why the first undecoded message has failed. */
  failure: string | undefined;
  lostCount = 0;
  readonly #spool: Spool;
  readonly #offsets = new Set<number>();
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
    this.#rowCount += 1;
    this.#spool.add(this.topic, row);
  }

  get warnings(): readonly string[] {
    const warnings: string[] = [];
    if (this.undecodedCount > 0) {
      warnings.push(`${countOf(this.undecodedCount, "message")} not decoded: ${this.failure}`);
    }
    if (this.lostCount > 0) warnings.push(`${countOf(this.lostCount, "message")} lost`);
    if (this.fields.hasOverflowed) {
      warnings.push(`the column "other fields" holds what does not fit into ${columnsMax} columns`);
    }
    return warnings.map((warning) => `${this.topic}: ${warning}`);
  }

  /** Call it after the last row has been flushed. */
  toSheet({ zone, everyMs }: Settings): Sheet {
    const columns: (readonly [string, (row: Row) => Cell])[] = [
      [`time (${zone.name})`, (row) => row[0]],
    ];
    // When the clock is set back, only the offset tells the two passes of an hour apart.
    if (this.#offsets.size > 1) columns.push(["UTC offset (h)", (row) => row[1] / 3_600_000]);
    if (this.#hasKeys) columns.push(["key", (row) => row[2]]);
    columns.push(["sender", (row) => row[3]]);
    if (everyMs !== undefined) columns.push(["messages", (row) => row[4]]);
    columns.push(["note", (row) => row[5]]);
    for (const [column, heading] of this.fields.headings.entries()) {
      columns.push([heading, (row) => row[6][column] ?? null]);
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
