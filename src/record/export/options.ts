/** The public types of `exportTables`, and the validation of its options. */

import { checkPattern, type TopicPattern } from "../../core/topic.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkChoice } from "../../util/checks/choice.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { Span } from "../file/periods.ts";
import type { RecordingEventsOptions, RecordingInfo, RollupChoice } from "../file/types.ts";

/** A `Recording`, or anything else that can replay its events. */
export interface ExportSource {
  /** Returns the events in their order. It may be called twice, and may ignore `toMs` and `topics`. */
  events(selection: {
    readonly fromMs?: number | undefined;
    readonly toMs?: number | undefined;
    readonly topics?: readonly TopicPattern[] | undefined;
    /** @internal Only with the option `plot`. */
    readonly rollups?: RollupChoice | undefined;
  }): AsyncIterable<MonitorEvent> | Iterable<MonitorEvent>;
  /** If present, it is called instead of `events`. Its payloads must stay valid. */
  batches?(selection: RecordingEventsOptions): AsyncIterable<readonly MonitorEvent[]>;
  /** With `stats`, kept values count until the end of their period. Default: until the last event. */
  readonly info?: Pick<RecordingInfo, "periods">;
}

/** What `exportTables` writes, and how. */
export interface ExportOptions {
  /** The file to write. For several types, `out.csv` becomes one `out.TOPIC.csv` for each. */
  readonly path: string;
  /** Default: by the extension of `path`. */
  readonly format?: "csv" | "xlsx" | undefined;
  /** One row per interval, sender and key, with the mean of each field's numbers. */
  readonly everyMs?: number | undefined;
  /** With `everyMs`: fields, such as `tank` or `place.room`, whose values each get their own rows. */
  readonly by?: readonly string[] | undefined;
  /**
   * With `everyMs`: further columns for each number. `weighted` is the time-weighted mean. A kept
   * value counts while it is fresh, also in intervals without a message.
   */
  readonly stats?: readonly ("weighted" | "min" | "max")[] | undefined;
  /** @internal Intervals count from this long after 1 January 1970, a Thursday: 4 days for Mondays. Default: 0. */
  readonly everyOffsetMs?: number | undefined;
  /** An IANA name, such as `Europe/Berlin` or `UTC`. Default: the local time zone. */
  readonly timeZone?: string | undefined;
  /** For CSV: `,`, `;`, `|` or a tab. Default: `,`, or `;` with `decimalComma`. */
  readonly separator?: string | undefined;
  /** For CSV: writes `1,5` instead of `1.5`. */
  readonly decimalComma?: boolean | undefined;
  /** Topics or patterns. Default: all. */
  readonly topics?: readonly TopicPattern[] | undefined;
  /**
   * @internal Writes one table, named `selection`, with a column for each of these fields. Without `key`, each key
   * gets a column. Not with `topics` or `everyMs`.
   */
  readonly columns?:
    | readonly {
        readonly topic: string;
        readonly key?: string | undefined;
        readonly field: string;
        readonly name: string;
      }[]
    | undefined;
  /** @internal Writes one table, which has the lines of the console's plot. */
  readonly plot?: PlotOptions | undefined;
  /** The start, in milliseconds since 1970. */
  readonly fromMs?: number | undefined;
  /** The end, in milliseconds since 1970. */
  readonly toMs?: number | undefined;
  /** Replaces existing files. */
  readonly overwrite?: boolean | undefined;
  /** @internal Called after every few thousand messages or rows. */
  readonly onProgress?: ((progress: ExportProgress) => void) | undefined;
  /** Cancels the export, which then rejects with the signal's reason and leaves no file. */
  readonly signal?: AbortSignal | undefined;
}

/** @internal The table is held in memory, so the span must have few intervals. */
export interface PlotOptions {
  readonly span: Span;
  readonly everyMs: number;
  readonly lines: readonly (NonNullable<ExportOptions["columns"]>[number] & {
    /** A text field, each of whose values gets a column. */
    readonly by?: string | undefined;
    /** The age at which a kept value ends, even if its sender reports nothing. */
    readonly staleAfterMs?: number | undefined;
  })[];
}

/** @internal How far an export has come. */
export interface ExportProgress {
  /**
   * In this order. `scan` and `decode` count messages, and `write` counts rows. `decode` is complete
   * at once, unless a schema or a name came so late that the source must be read again.
   */
  readonly phase: "scan" | "decode" | "write";
  /** How many are done. */
  readonly count: number;
  /** Undefined in `scan`, which determines it. */
  readonly totalCount: number | undefined;
}

/** What an export has written. */
export interface ExportResult {
  /** The files. */
  readonly paths: readonly string[];
  /** One for each type, sorted by topic. */
  readonly tables: readonly ExportedTable[];
  /** The messages that were read, including undecodable ones. */
  readonly messageCount: number;
  /** The messages whose rows have no fields, because they are encrypted or cannot be decoded. */
  readonly undecodedCount: number;
  /** The messages that the source reports as lost. */
  readonly lostCount: number;
  /** What is missing or was shortened, in sentences for the user. */
  readonly warnings: readonly string[];
}

/** The table of one type. */
export interface ExportedTable {
  /** The topic of the type. */
  readonly topic: string;
  /** Without the headings. */
  readonly rowCount: number;
}

export interface Settings extends ExportOptions {
  readonly format: "csv" | "xlsx";
  readonly by: readonly string[];
  readonly stats: readonly ("weighted" | "min" | "max")[];
  readonly separator: string;
  readonly decimalComma: boolean;
  readonly overwrite: boolean;
  readonly zone: Zone;
}

/** @throws {UsageError} */
export function settingsOf(options: ExportOptions): Settings {
  checkOptions<ExportOptions>("exportTables", options, {
    path: "a string",
    format: "a string",
    everyMs: "a number",
    everyOffsetMs: "a number",
    by: "an array",
    stats: "an array",
    timeZone: "a string",
    separator: "a string",
    decimalComma: "a boolean",
    topics: "an array",
    columns: "an array",
    plot: "an object",
    fromMs: "a number",
    toMs: "a number",
    overwrite: "a boolean",
    onProgress: "a function",
    signal: "an AbortSignal",
  });
  if (!options?.path) throw wrongArgument("the option path of exportTables", undefined, "a path");
  const { everyMs, decimalComma = false, overwrite = false } = options;
  const topics = topicsOf(options);
  const { fromMs = -Infinity, toMs = Infinity, separator = decimalComma ? ";" : "," } = options;
  const format = checkChoice("format", options.format ?? formatOf(options.path), ["csv", "xlsx"]);
  checkChoice("the separator", separator, [",", ";", "|", "\t"]);
  if (decimalComma && separator === ",") {
    throw new UsageError("a decimal comma needs another separator than the comma");
  }
  if (everyMs !== undefined) checkRange("everyMs", everyMs, 1, 366 * 86_400_000);
  const [by, stats] = [[...new Set(options.by)], [...new Set(options.stats)]];
  for (const each of stats) checkChoice("a statistic", each, ["weighted", "min", "max"]);
  if (by.some((name) => typeof name !== "string")) {
    throw wrongArgument("the option by of exportTables", by, "a list of field names");
  }
  if (everyMs === undefined && by.length + stats.length > 0) {
    throw new UsageError(`the option ${by.length > 0 ? "by" : "stats"} needs everyMs`);
  }
  checkRange("everyOffsetMs", options.everyOffsetMs ?? 0, 0, 366 * 86_400_000);
  if (!(fromMs <= toMs)) throw new UsageError(`fromMs (${fromMs}) must not follow toMs (${toMs})`);
  for (const pattern of topics ?? []) checkPattern(pattern);
  const zone = new Zone(options.timeZone);
  return { ...options, topics, format, by, stats, separator, decimalComma, overwrite, zone };
}

function topicsOf({ columns, topics, everyMs }: ExportOptions): ExportOptions["topics"] {
  if (columns === undefined) return topics;
  if (topics !== undefined || everyMs !== undefined) {
    throw new UsageError("the option columns cannot be combined with topics or everyMs");
  }
  const texts = columns.flatMap((each) => [each?.topic, each?.key ?? "", each?.field, each?.name]);
  if (columns.length === 0 || texts.some((text) => typeof text !== "string")) {
    throw wrongArgument(
      "the option columns of exportTables",
      columns,
      "a list of at least one { topic, key?, field, name }",
    );
  }
  return [...new Set(columns.map(({ topic }) => topic))];
}

function formatOf(path: string): "csv" | "xlsx" {
  if (/\.csv$/i.test(path)) return "csv";
  if (/\.xlsx$/i.test(path)) return "xlsx";
  throw new UsageError(`${path} must end in .csv or .xlsx`, { details: { path } });
}

/** The offset of a time zone's clock from UTC. */
class Zone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  #minute = Number.NaN;
  #offsetMs = 0;

  /** @throws {UsageError} if the name is unknown. */
  constructor(timeZone: string | undefined) {
    try {
      this.#format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "longOffset" });
    } catch (cause) {
      const message = `unknown time zone ${JSON.stringify(timeZone)}; give a name such as Europe/Berlin or UTC`;
      throw new UsageError(message, { cause, details: { timeZone } });
    }
    // With a TZ variable such as "CET-1", the local zone has no name.
    this.name = timeZone ?? (this.#format.resolvedOptions().timeZone || "local");
  }

  offsetMsAt(timeMs: number): number {
    // Intl is slow, and clocks change only at whole minutes.
    const minute = Math.floor(timeMs / 60_000);
    if (minute !== this.#minute) {
      const text = this.#format.format(timeMs);
      const [, sign, hours = 0, minutes = 0] = /GMT([-+])(\d\d):(\d\d)/.exec(text) ?? [];
      this.#offsetMs = (sign === "-" ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes));
      this.#minute = minute;
    }
    return this.#offsetMs;
  }

  /** Returns `toMs`, or an earlier time at which the offset changes. */
  sameOffsetUntil(fromMs: number, toMs: number): number {
    const offsetMs = this.offsetMsAt(fromMs);
    if (this.offsetMsAt(toMs) === offsetMs) return toMs;
    let [before, after] = [Math.floor(fromMs / 60_000), Math.floor(toMs / 60_000)];
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (this.offsetMsAt(middle * 60_000) === offsetMs) before = middle;
      else after = middle;
    }
    return after * 60_000;
  }
}
