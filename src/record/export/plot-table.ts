/** The table of a plot: a row for each interval, a column for each line, and nothing else to chart. */

import type { LossEvent, MessageEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { UsageError } from "../../util/errors.ts";
import type { Senders } from "./catalog.ts";
import { columnsMax, type Fields } from "./fields.ts";
import type { Cells } from "./interval.ts";
import { UniqueNames } from "./names.ts";
import type { PlotOptions, Settings } from "./options.ts";
import { Grid, PlotColumn } from "./plot-columns.ts";
import { PlotSeries } from "./plot-series.ts";
import { columnsOfRun, SplitRuns } from "./rollups.ts";
import type { Sheet } from "./row.ts";
import { entityTopic } from "./table.ts";

type Selected = PlotOptions["lines"][number];

/** What tells the lines of one field apart, besides their units. */
interface Origin {
  readonly key: string | undefined;
  /** That of a discovered entity, whose key is often only a hardware address. */
  name?: string | undefined;
  /** The value of `by`. */
  readonly text: string | undefined;
  /** The program's name or id; empty for a durable value. */
  readonly program: string;
  readonly series: PlotSeries;
}

interface Line extends Omit<Origin, "series"> {
  readonly unit: string | undefined;
  readonly column: PlotColumn;
  lastMs: number;
}

/** More than the columns, because each restart of a program may begin a series. */
const seriesMax = 4 * columnsMax;
/** The losses that stand for a whole period. */
const periodReasons = new Set(["history-limit", "deleted"]);
/** A shorter step of the clock corrects a drift. */
const stepMsMin = 60_000;
const byName = new Intl.Collator("en", { numeric: true }).compare;

export class PlotTable {
  readonly warnings: string[] = [];
  readonly #options: PlotOptions;
  readonly #senders: Senders;
  readonly #grid: Grid;
  readonly #origins: ReadonlyMap<Selected, Map<string, Origin>>;
  readonly #splitRuns = new SplitRuns();
  readonly #columns: { readonly heading: string; readonly column: PlotColumn }[] = [];
  #seriesCount = 0;
  #lastMs = -Infinity;

  constructor(options: PlotOptions, settings: Settings, senders: Senders) {
    this.#options = options;
    this.#senders = senders;
    this.#grid = new Grid(options.span, options.everyMs, settings);
    this.#origins = new Map(options.lines.map((each) => [each, new Map()]));
  }

  addMessage(fields: Fields, given: MessageEvent, cells: Cells): void {
    // A recording has moved its late readings, but the live history has them at their arrival.
    const event = given.ageMs === undefined ? given : { ...given, timeMs: readingTimeOf(given) };
    const { topic, key, sender, skipped } = event;
    this.#lastMs = given.timeMs;
    const columnOf = (name: string): number =>
      fields.columnsOf(name).find((column) => cells[column] !== undefined) ?? -1;
    for (const [selected, origins] of this.#origins) {
      if (selected.topic !== topic || (selected.key ?? key) !== key) continue;
      const { field, by, staleAfterMs = Infinity } = selected;
      const text = by === undefined ? undefined : String(cells[columnOf(by)] ?? "(none)");
      const isDurable = this.#senders.isDurable(topic);
      const origin = this.#originOf(origins, key, text, isDurable ? undefined : sender);
      const { series } = origin;
      if (entityTopic.test(topic)) origin.name = cells[columnOf("name")]?.toString() ?? origin.name;
      const column = columnOf(field || "value");
      const reading = { cell: cells[column] ?? null, unit: fields.columns[column]?.unit };
      const totals = skipped?.run?.totals[columnsOfRun(event, cells, fields, []).indexOf(column)];
      if (skipped !== undefined && totals !== undefined) {
        const { sinceMs, untilMs } = skipped;
        const isCut = this.#grid.indexAt(sinceMs) !== this.#grid.indexAt(untilMs);
        const isMoved = sinceMs !== series.drawnUntilMs || untilMs !== event.timeMs;
        if (isCut || isMoved) this.#splitRuns.add(skipped);
        series.addRun(event, reading, totals);
      }
      if (key === undefined && !this.#senders.isKept(topic, sender)) {
        series.addPlain(event, reading);
        continue;
      }
      // A kept value that has moved to another value of `by` ends its previous line.
      for (const other of by === undefined ? [] : origins.values()) {
        if (other.key !== key || other.series === series) continue;
        other.series.addStatus({
          ...event,
          kind: "status",
          status: "withdrawn",
          sinceMs: undefined,
        });
      }
      series.addKept(event, reading, isDurable, staleAfterMs);
    }
  }

  addStatus(event: StatusEvent): void {
    for (const { key, series } of this.#originsOf(event.topic)) {
      if (key === event.key) series.addStatus(event);
    }
  }

  addLoss({ topic, reason, timeMs }: LossEvent): void {
    if (!periodReasons.has(reason)) return;
    // The live history dates its loss at the start of the span, even if a log precedes it.
    for (const { series } of this.#originsOf(topic))
      series.interrupt(Math.max(timeMs, this.#lastMs));
  }

  step(timeMs: number, stepMs: number): void {
    if (Math.abs(stepMs) <= stepMsMin) return;
    const fromMs = Math.min(timeMs - stepMs, this.#options.span.toMs);
    for (const { series } of this.#originsOf(undefined)) series.step(fromMs, timeMs);
  }

  /** @throws {SplitRunError} */
  end(): void {
    this.#splitRuns.check();
    // A span that ends where a row begins still gives that row its kept values.
    const endMs = Math.max(this.#options.span.toMs, (this.#grid.rows.at(-1)?.startMs ?? 0) + 1);
    for (const { series } of this.#originsOf(undefined)) series.holdUntil(endMs);
    for (const [selected, origins] of this.#origins) {
      const lines = linesOf(origins.values());
      for (const line of lines) {
        this.#columns.push({ heading: headingOf(selected, line, lines), column: line.column });
      }
      if (lines.length > 0) continue;
      this.#columns.push({ heading: selected.name, column: new PlotColumn(this.#grid) });
      this.warnings.push(`${selected.name} has no value in this span`);
    }
    if (this.#columns.length > columnsMax) throw tooManyLines();
    // A chart would take a text column beside the times for a part of its axis.
    this.#columns.sort((one, other) => +other.column.hasNumbers - +one.column.hasNumbers);
  }

  toSheet({ zone }: Settings): Sheet {
    const names = new UniqueNames();
    const headings = [`time (${zone.name})`, ...this.#columns.map(({ heading }) => heading)];
    const rows = this.#grid.rows.map(({ clockMs }, index) => [
      clockMs,
      ...this.#columns.map(({ column }) => column.cellAt(index)),
    ]);
    return {
      topic: "plot",
      headings: headings.map((heading) => names.take(heading)),
      rowCount: rows.length,
      timeFormat: timeFormatOf(this.#options.everyMs),
      // If the column had only dates, a chart would put all rows of a day at one position.
      footer: `interval: ${lengthOf(this.#options.everyMs)}`,
      batches: () => [rows],
    };
  }

  #originOf(
    origins: Map<string, Origin>,
    key: string | undefined,
    text: string | undefined,
    sender: string | undefined,
  ): Origin {
    return obtain(origins, JSON.stringify([key, text, this.#senders.nameOf(sender)]), () => {
      if (++this.#seriesCount > seriesMax) throw tooManyLines();
      const program = this.#senders.catalog.programOf(sender)?.name || (sender ?? "");
      return { key, text, program, series: new PlotSeries(this.#grid) };
    });
  }

  /** @param topic Undefined for all. */
  *#originsOf(topic: string | undefined): Iterable<Origin> {
    for (const [selected, origins] of this.#origins) {
      if ((topic ?? selected.topic) === selected.topic) yield* origins.values();
    }
  }
}

/** A program that returns under its name continues its line, even if its end was not recorded. */
function linesOf(origins: Iterable<Origin>): Line[] {
  const lines: Line[] = [];
  for (const { series, ...origin } of origins) {
    const { firstMs, lastMs } = series;
    for (const [unit, column] of series.columns) {
      const line = { ...origin, unit, column, lastMs };
      const earlier = lines.find(
        (each) => areAlike(each, line) && each.program === line.program && each.lastMs < firstMs,
      );
      if (earlier === undefined) lines.push(line);
      else {
        earlier.column.absorb(column);
        earlier.lastMs = lastMs;
      }
    }
  }
  return lines.sort(
    (one, other) =>
      byName(one.key ?? "", other.key ?? "") || byName(one.text ?? "", other.text ?? ""),
  );
}

function areAlike(one: Line, other: Line): boolean {
  return one.key === other.key && one.text === other.text && one.unit === other.unit;
}

/** It names the program only if another line would have the same heading. */
function headingOf(selected: Selected, line: Line, lines: readonly Line[]): string {
  const isShared = lines.some((other) => other !== line && areAlike(other, line));
  const parts = [
    selected.name,
    selected.key === undefined && (line.name || line.key),
    line.text,
    isShared && line.program,
    line.unit && `(${line.unit})`,
  ];
  return parts.filter(Boolean).join(" ");
}

function lengthOf(everyMs: number): string {
  if (everyMs >= 3_600_000) return `${everyMs / 3_600_000} h`;
  return everyMs >= 60_000 ? `${everyMs / 60_000} min` : `${everyMs / 1_000} s`;
}

function timeFormatOf(everyMs: number): string {
  const seconds = everyMs < 1_000 ? ":ss.000" : ":ss";
  return `yyyy-mm-dd hh:mm${everyMs < 60_000 ? seconds : ""}`;
}

function tooManyLines(): UsageError {
  return new UsageError(
    `the plot has more than ${columnsMax} lines; select a key, or download the readings`,
  );
}
