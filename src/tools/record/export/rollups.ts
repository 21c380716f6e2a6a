/** Decides whether a recording's rollups give an export the same rows as its readings. */
import type { MessageEvent } from "../../monitor/events.ts";
import type { RollupChoice } from "../file/types.ts";
import type { Fields } from "./fields.ts";
import type { Cells } from "./interval.ts";
import type { ExportSource, Settings } from "./options.ts";

/** The messages of a run may belong to several rows or columns. The export starts again without rollups. */
export class SplitRunError extends Error {}

/** Accepts the buckets that no interval cuts. */
export function rollupChoiceOf(
  { info }: ExportSource,
  { everyMs, everyOffsetMs = 0, zone }: Settings,
): RollupChoice | undefined {
  if (everyMs === undefined) return undefined;
  const times = info?.periods.flatMap(({ firstMs, lastMs }) => [firstMs, lastMs]) ?? [];
  const lengths = [everyMs, ...new Set(times.map((each) => zone.offsetMsAt(each) - everyOffsetMs))];
  return {
    accepts: (widthMs) => lengths.every((each) => each % widthMs === 0),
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
