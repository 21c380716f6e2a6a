/** Turns events into the rows of tables: one row per event, or per interval and key. */

import type { SchemaText } from "../../../plexus/network/description.ts";
import { UsageError } from "../../../util/errors.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import type { LossEvent, MessageEvent, MonitorEvent, StatusEvent } from "../../monitor/events.ts";
import { type Decoder, loadDecoder } from "../../schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../schemas/payload-format.ts";
import type { Catalog } from "./catalog.ts";
import { IntervalRow } from "./interval.ts";
import { shortened } from "./names.ts";
import type { Settings } from "./options.ts";
import type { Cell } from "./row.ts";
import type { Spool } from "./spool.ts";
import { Table } from "./table.ts";

const hourMs = 3_600_000;
const keysPerIntervalMax = 250_000;

export class Tabulator {
  readonly tables: Map<string, Table> = new Map();
  /** The counts of lost messages of unknown topics, by reason. A damaged file may give no count. */
  readonly unassignedLosses: Map<string, number> = new Map();
  readonly #settings: Settings;
  readonly #catalog: Catalog;
  readonly #spool: Spool;
  /** The rows of the current interval, by key. */
  readonly #open = new Map<Table, Map<string | null, IntervalRow>>();
  #openCount = 0;
  /** The time of the current event, or the start of its interval. */
  #clockMs = Number.NaN;
  #offsetMs = 0;

  constructor(settings: Settings, catalog: Catalog, spool: Spool) {
    this.#settings = settings;
    this.#catalog = catalog;
    this.#spool = spool;
  }

  /** Await a returned promise before the next call. */
  add(event: MonitorEvent): Promise<void> | undefined {
    if (event.kind === "program") return undefined;
    if (event.kind === "type") {
      this.#catalog.setSchema(event.topic, event.sender, event.schema);
    } else if (event.topic === undefined) {
      if (event.kind !== "loss") return undefined;
      const { count, reason } = event;
      this.unassignedLosses.set(reason, (this.unassignedLosses.get(reason) ?? 0) + count);
    } else {
      const table = this.tables.get(event.topic) ?? this.#addTable(event.topic);
      this.#advanceTo(event.timeMs);
      if (event.kind === "message") return this.#addMessage(table, event);
      if (event.kind === "status") this.#addStatus(table, event);
      else this.#addLoss(table, event);
    }
    return undefined;
  }

  /** Ends the current interval. */
  flush(): void {
    for (const [table, rows] of this.#open) {
      for (const [key, row] of rows) table.add(row.toRow(this.#clockMs, this.#offsetMs, key));
    }
    this.#open.clear();
    this.#openCount = 0;
  }

  #addTable(topic: string): Table {
    const table = new Table(topic, this.#spool);
    this.tables.set(topic, table);
    return table;
  }

  #advanceTo(timeMs: number): void {
    const { zone, everyMs = 1, everyOffsetMs = 0 } = this.#settings;
    const offsetMs = zone.offsetMsAt(timeMs);
    const index = Math.floor((timeMs + offsetMs - everyOffsetMs) / everyMs);
    const clockMs = index * everyMs + everyOffsetMs;
    // An hour that the clock repeats has rows of its own, but a day of 25 hours is one day.
    if (clockMs === this.#clockMs && (offsetMs === this.#offsetMs || everyMs > hourMs)) return;
    if (this.#openCount > 0) this.flush();
    this.#clockMs = clockMs;
    this.#offsetMs = offsetMs;
  }

  #addMessage(table: Table, event: MessageEvent): Promise<void> | undefined {
    const schema = this.#catalog.schemaOf(event.topic, event.sender);
    const decoder = table.decoders.get(schema);
    if (decoder === undefined) {
      // A live source may reuse the bytes meanwhile.
      const copy = { ...event, payload: new Uint8Array(event.payload) };
      return decoderOrReason(event.topic, schema).then((loaded) => {
        table.decoders.set(schema, loaded);
        return this.#addMessage(table, copy);
      });
    }
    let cells: Cell[] = [];
    let failure = typeof decoder === "string" ? decoder : undefined;
    try {
      if (typeof decoder !== "string") {
        cells = table.fields.flatten(decoder.toExactValue(event.payload), schema);
      }
    } catch (cause) {
      // Besides a CodecError, a deeply nested value may overflow the stack.
      failure = shortened(reasonOf(cause), 200);
    }
    if (failure !== undefined) {
      table.undecodedCount += 1;
      table.failure ??= failure;
    }
    const row = this.#intervalRowOf(table, event.key);
    if (row === undefined) {
      const role = event.role === "message" ? null : event.role;
      this.#addRow(table, event, failure === undefined ? role : `not decoded: ${failure}`, cells);
      return undefined;
    }
    row.sender = this.#catalog.nameOf(event.sender);
    if (failure !== undefined) row.undecodedCount += 1;
    if (row.status !== undefined) row.status = "fresh";
    row.add(cells, event.role === "snapshot");
    return undefined;
  }

  #addStatus(table: Table, event: StatusEvent): void {
    const { status } = event;
    const note = status === "fresh" || status === "withdrawn" ? status : `stale: ${status}`;
    const row = this.#intervalRowOf(table, event.key);
    if (row === undefined) {
      this.#addRow(table, event, note, []);
      return;
    }
    const sender = this.#catalog.nameOf(event.sender);
    row.sender ??= sender;
    // After a restart, the old program's value becomes stale while the row shows the new one's.
    row.status = sender === row.sender || sender === null ? note : `${note} (${sender})`;
  }

  #addLoss(table: Table, { count, reason }: LossEvent): void {
    table.lostCount += count;
    const row = this.#intervalRowOf(table, undefined);
    if (row !== undefined) row.lostCount += count;
    else this.#addRow(table, { key: undefined, sender: undefined }, `${count} lost: ${reason}`, []);
  }

  #addRow(
    table: Table,
    { key, sender }: Pick<MessageEvent, "key" | "sender">,
    note: string | null,
    cells: readonly Cell[],
  ): void {
    const name = this.#catalog.nameOf(sender);
    table.add([this.#clockMs, this.#offsetMs, key ?? null, name, 0, note, cells]);
  }

  /** Returns undefined if each event has its own row. */
  #intervalRowOf(table: Table, key: string | null = null): IntervalRow | undefined {
    if (this.#settings.everyMs === undefined) return undefined;
    const rows = this.#open.get(table) ?? new Map<string | null, IntervalRow>();
    let row = rows.get(key);
    if (row === undefined) {
      this.#openCount += 1;
      if (this.#openCount > keysPerIntervalMax) {
        throw new UsageError(
          `one interval has more than ${keysPerIntervalMax} keys; choose a shorter one, or fewer topics`,
        );
      }
      row = new IntervalRow();
      this.#open.set(table, rows.set(key, row));
    }
    return row;
  }
}

/** Returns a decoder, or the reason why no message of this topic and schema can be decoded. */
async function decoderOrReason(
  topic: string,
  schema: SchemaText | undefined,
): Promise<Decoder | string> {
  const { codecName, isEncrypted, isDecodable, needsSchema } = payloadFormatOf(topic);
  if (isEncrypted) return "the type is encrypted";
  if (!isDecodable) return `the codec ${codecName} cannot be exported`;
  if (needsSchema && schema === undefined) return "the sender's schema was not recorded";
  return await loadDecoder(topic, schema).catch(reasonOf);
}
