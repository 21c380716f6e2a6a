/**
 * Decides whether a recording's rollups give an export the same rows as its readings.
 *
 * If `--by` names a number that varies within a run, the export starts again without rollups. If a
 * late reading or a status falls within a run, it starts again without the rollups of the parts
 * concerned.
 */
import type { MessageEvent, Skipped } from "../../inspect/monitor/events.ts";
import { overlaps, type Span } from "../file/periods.ts";
import type { RollupChoice } from "../file/types.ts";
import type { Fields } from "./fields.ts";
import type { Cells } from "./interval.ts";
import type { ExportSource, Settings } from "./options.ts";

/** With more split runs, an export uses no rollups. */
const splitRunsMax = 10_000;

/** The messages of a run may belong to several rows or columns. The export starts again. */
export class SplitRunError extends Error {
  /** The times at which it must do without rollups; undefined for all. */
  readonly spans: readonly Span[] | undefined;

  constructor(spans?: readonly Span[]) {
    super();
    this.spans = spans;
  }
}

/** Collects the runs that another event has interrupted or moved, such as a late one from a later part. */
export class SplitRuns {
  readonly #spans: Span[] = [];

  /** @throws {SplitRunError} */
  add({ sinceMs, untilMs }: Skipped): void {
    this.#spans.push({ fromMs: sinceMs, toMs: untilMs });
    if (this.#spans.length > splitRunsMax) throw new SplitRunError();
  }

  /** @throws {SplitRunError} unless there are none. */
  check(): void {
    if (this.#spans.length > 0) throw new SplitRunError(this.#spans);
  }
}

/** Accepts the buckets that no interval cuts, in the parts outside `excluded`. */
export function rollupChoiceOf(
  { info }: ExportSource,
  { plot, everyMs = plot?.everyMs, everyOffsetMs = 0, zone }: Settings,
  excluded: readonly Span[],
): RollupChoice | undefined {
  if (everyMs === undefined) return undefined;
  const times = info?.periods.flatMap(({ firstMs, lastMs }) => [firstMs, lastMs]) ?? [];
  if (plot !== undefined) times.push(plot.span.fromMs, plot.span.toMs);
  const lengths = [everyMs, ...new Set(times.map((each) => zone.offsetMsAt(each) - everyOffsetMs))];
  return {
    accepts: (widthMs, part) =>
      lengths.every((each) => each % widthMs === 0) &&
      !excluded.some((span) => overlaps(part, span)),
    hasExtremes: false,
  };
}

/**
 * Returns the column of each numeric field of the run that ends with this message.
 * @throws {SplitRunError}
 */
export function columnsOfRun(
  { skipped, schema }: MessageEvent,
  cells: Cells,
  fields: Fields,
  by: readonly string[],
): number[] {
  const run = skipped?.run;
  if (run === undefined || fields.hasOverflowed) throw new SplitRunError();
  if (schema !== undefined && !run.hasSchema && fields.hasVariantUnits) throw new SplitRunError();
  return run.fields.map((name, at) => {
    const columns = fields.columnsOf(name).filter((each) => typeof cells[each] === "number");
    const column = columns[0];
    if (column === undefined || columns.length > 1) throw new SplitRunError();
    if (by.includes(name)) {
      const [min, max] = run.totals[at] ?? [];
      if (min !== cells[column] || max !== min) throw new SplitRunError();
    }
    return column;
  });
}
