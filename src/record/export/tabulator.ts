/** Turns events into the rows of tables: one row per event, or per interval and series. */

import { idOfSchema } from "../../core/schema-identity.ts";
import type {
  LossEvent,
  MessageEvent,
  MonitorEvent,
  StatusEvent,
} from "../../inspect/monitor/events.ts";
import { readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { type Decoder, loadDecoder } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { RecordedPeriod } from "../file/types.ts";
import { isGone } from "../moment.ts";
import { type Catalog, Senders } from "./catalog.ts";
import { CellCache } from "./cell-cache.ts";
import { Intervals } from "./intervals.ts";
import { shortened } from "./names.ts";
import type { Settings } from "./options.ts";
import { PlotTable } from "./plot-table.ts";
import { SplitRunError } from "./rollups.ts";
import type { Cell, Row } from "./row.ts";
import { Selection } from "./selection.ts";
import type { Spool } from "./spool.ts";
import { Table } from "./table.ts";

const tablesMax = 2_000;

/** The time of an event that is not exported, or at which a break of the recording begins. */
export type Tick = ({ readonly kind: "tick" } | { readonly kind: "break" }) &
  Pick<MonitorEvent, "timeMs" | "clockStepMs">;

export class Tabulator {
  readonly tables: Map<string, Table> = new Map();
  /** The counts of lost messages of unknown topics, by reason. A damaged file may give no count. */
  readonly unassignedLosses: Map<string, number> = new Map();
  readonly senders: Senders;
  /** If present, it gets the rows instead of `tables`. */
  readonly selection: Selection | PlotTable | undefined;
  readonly #plot: PlotTable | undefined;
  readonly #settings: Settings;
  readonly #spool: Spool;
  readonly #intervals: Intervals | undefined;
  readonly #cache = new CellCache();
  #lastStep: object | undefined;

  constructor(settings: Settings, catalog: Catalog, spool: Spool) {
    const { everyMs, plot, columns } = settings;
    this.senders = new Senders(catalog, (everyMs ?? plot) !== undefined);
    this.#plot = plot && new PlotTable(plot, settings, this.senders);
    this.selection = this.#plot ?? (columns && new Selection(columns, spool));
    this.#settings = settings;
    this.#spool = spool;
    this.#intervals = everyMs === undefined ? undefined : new Intervals(settings, everyMs);
  }

  /** If it returns a promise, it has not taken the event: await that, and call it again. */
  add(event: MonitorEvent | Tick): Promise<void> | undefined {
    // The time of a break comes from an index, which rounds it.
    const leastMs = (event.kind === "break" && this.#intervals?.nowMs) || -Infinity;
    const wait = this.#takeStep(event) ?? this.#advanceTo(Math.max(event.timeMs, leastMs));
    if (wait !== undefined || event.kind === "tick") return wait;
    if (event.kind === "loss") this.#plot?.addLoss(event);
    if (event.kind === "break") this.#intervals?.release();
    else if (event.kind === "program") {
      if (isGone(event) && !this.senders.catalog.isOneShot(event.id))
        this.#intervals?.release(event.id);
    } else if (event.kind === "type") {
      // The catalog has taken it.
      return undefined;
    } else if (event.topic === undefined) {
      if (event.kind !== "loss") return undefined;
      const { count, reason } = event;
      this.unassignedLosses.set(reason, (this.unassignedLosses.get(reason) ?? 0) + count);
    } else {
      const table = this.tables.get(event.topic) ?? this.#addTable(event.topic);
      if (event.kind === "message") return this.#addMessage(table, event);
      if (event.kind === "status") this.#addStatus(table, event);
      else this.#addLoss(table, event);
    }
    return undefined;
  }

  #takeStep(event: MonitorEvent | Tick): Promise<void> | undefined {
    const { timeMs, clockStepMs } = event;
    if (clockStepMs === undefined || event === this.#lastStep) return undefined;
    const { toMs = Infinity } = this.#settings;
    const nowMs = this.#intervals?.nowMs ?? -Infinity;
    // Until this event, the values were in effect by the old clock.
    const wait = this.#advanceTo(Math.max(nowMs, Math.min(timeMs - clockStepMs, toMs)));
    if (wait !== undefined) return wait;
    this.#lastStep = event;
    const note = `clock set ${clockStepMs < 0 ? "back" : "forward"}`;
    if (this.#plot !== undefined) this.#plot.step(timeMs, clockStepMs);
    else if (this.#intervals !== undefined) this.#intervals.step(timeMs, note);
    else for (const table of this.tables.values()) this.#addRow(table, { timeMs }, note, []);
    return undefined;
  }

  /** A kept value may fill any number of rows before the next event. */
  #advanceTo(timeMs: number): Promise<void> | undefined {
    while (!this.#spool.isFull) if (this.#intervals?.advanceTo(timeMs) !== false) return undefined;
    return this.#spool.flush();
  }

  /** @param periods When the source has observed. Kept values count until the current one ends. */
  async end(periods: readonly RecordedPeriod[]): Promise<void> {
    const nowMs = this.#intervals?.nowMs ?? Infinity;
    const period = periods.findLast(({ firstMs, lastMs }) => firstMs <= nowMs && nowMs <= lastMs);
    const endMs = Math.min(period?.lastMs ?? -Infinity, this.#settings.toMs ?? Infinity);
    while (endMs > (this.#intervals?.nowMs ?? Infinity)) {
      await this.#advanceTo(endMs);
      this.#settings.signal?.throwIfAborted();
    }
    this.#intervals?.end();
    this.#plot?.end();
    await this.#spool.flush();
  }

  #addTable(topic: string): Table {
    if (this.tables.size >= tablesMax) {
      throw new UsageError(`there are more than ${tablesMax} types; select some of them`);
    }
    const table = new Table(topic, this.#spool);
    this.tables.set(topic, table);
    return table;
  }

  async #addReader(table: Table, schema: SchemaText | undefined): Promise<void> {
    const decoder = await decoderOrReason(table.topic, schema);
    const failure = typeof decoder === "string" ? decoder : undefined;
    const decode = (payload: Uint8Array): Cell[] =>
      typeof decoder === "string"
        ? []
        : table.fields.flatten(decoder.toExactValue(payload), schema);
    table.readers.set(schema && idOfSchema(schema), { failure, decode });
  }

  #addMessage(table: Table, event: MessageEvent): Promise<void> | undefined {
    const reader = table.readers.get(event.schema && idOfSchema(event.schema));
    if (reader === undefined) return this.#addReader(table, event.schema);
    const source = obtain(table.sources, event.sender, () => ({
      name: this.senders.nameOf(event.sender),
      isKept: this.#settings.stats.length > 0 && this.senders.isKept(table.topic, event.sender),
    }));
    let cells: readonly Cell[] = [];
    let { failure } = reader;
    try {
      cells = this.#cache.cellsOf(reader, event.payload);
    } catch (cause) {
      // Besides a CodecError, a deeply nested value may overflow the stack.
      failure = shortened(reasonOf(cause), 200);
    }
    if (failure !== undefined) {
      if (event.skipped) throw new SplitRunError();
      table.undecodedCount += 1;
      table.failure ??= failure;
    }
    const entry = event.key ? undefined : this.senders.catalog.entryOf(table.topic, event.sender);
    if (entry?.keys ?? entry?.keyField) {
      if (event.skipped) throw new SplitRunError();
      // Multicast leaves the key out of a sender's first messages. Its snapshot has it.
      const cell = entry.keyField && cells[table.fields.columnsOf(entry.keyField)[0] ?? -1];
      event = { ...event, key: entry.keys?.get(event.sequence ?? -1) ?? cell?.toString() };
    }
    if (this.#plot !== undefined) this.#plot.addMessage(table.fields, event, cells);
    else if (this.#intervals === undefined) {
      const role = event.role === "message" ? null : event.role;
      const note = failure === undefined ? role : `not decoded: ${failure}`;
      // A row has the time of a stream even if the recorder's clock is behind.
      const { key, sender, storedAtMs: timeMs = readingTimeOf(event) } = event;
      this.#addRow(table, { timeMs, key, sender }, note, cells);
      if (event.olderThan !== undefined) this.#addOrder(table, { ...event, timeMs });
    } else {
      const row = this.#intervals.addMessage(table, source, event, cells);
      if (failure !== undefined) row.undecodedCount += 1;
    }
    return undefined;
  }

  #addStatus(table: Table, event: StatusEvent): void {
    const { status, sender } = event;
    // Such a status is about a message that came without its key, and ends only that duplicate.
    const { keyField, keys } = this.senders.catalog.entryOf(table.topic, sender) ?? {};
    if (event.key === undefined && sender !== undefined && (keys ?? keyField) !== undefined) return;
    if (this.#plot !== undefined) return this.#plot.addStatus(event);
    if (event.olderThan !== undefined) {
      if (this.#intervals === undefined) this.#addOrder(table, event);
      return;
    }
    if (status !== "fresh") delete table.sources.get(sender)?.sequence;
    const note = noteOfStatus(event);
    if (this.#intervals === undefined) this.#addRow(table, event, note, []);
    else this.#intervals.addStatus(table, this.senders.nameOf(sender), event, note);
  }

  /** Adds a row which says that a value is not the newest of its key. */
  #addOrder(table: Table, event: MessageEvent | StatusEvent): void {
    const newer = this.senders.nameOf(event.olderThan || undefined) ?? "another value";
    this.#addRow(table, event, `older than ${newer}`, []);
  }

  #addLoss(table: Table, { timeMs, count, reason }: LossEvent): void {
    table.lostCount += count;
    if (this.#intervals !== undefined) this.#intervals.addLoss(table, count);
    else this.#addRow(table, { timeMs }, `${count} lost: ${reason}`, []);
  }

  #addRow(
    table: Table,
    { timeMs, key, sender }: Partial<Pick<MessageEvent, "key" | "sender">> & { timeMs: number },
    note: string | null,
    cells: readonly Cell[],
  ): void {
    const offsetMs = this.#settings.zone.offsetMsAt(timeMs);
    const name = this.senders.nameOf(sender);
    const row: Row = [Math.floor(timeMs + offsetMs), offsetMs, key ?? null, name, 0, note, cells];
    if (this.selection === undefined) table.add(row);
    else if (this.selection instanceof Selection) this.selection.add(table, row);
  }
}

function noteOfStatus({ status, isSuperseded }: StatusEvent): string {
  if (status === "withdrawn") return isSuperseded ? "superseded" : status;
  return status === "fresh" ? status : `stale: ${status}`;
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
