/** The lines of one field over a span of time. */
import type { Plot, PlotLine, PlotQuery } from "../../api.ts";
import type { Line } from "../history/line.ts";
import type { TypeHistory } from "../history/type-history.ts";
import type { Context } from "./context.ts";
import { entityNameOf } from "./devices.ts";
import { describeField, rankedFields, scaleOf } from "./fields.ts";
import { linesOf, stalenessOf } from "./lines.ts";

const linesMax = 12;

export function plot(context: Context, query: PlotQuery): Plot {
  const toMs = context.momentOf(query.toMs);
  const fromMs = query.spanMs === undefined ? Math.min(context.firstMs, toMs) : toMs - query.spanMs;
  const type = context.pastOf(query.topic);
  const field = type && rankedFields(type).plotted.find(({ path }) => path === query.field);
  if (type === undefined || field === undefined) {
    const empty = { lines: [], splitFields: [], lineCount: 0, pointCount: 0 };
    return { fromMs, toMs, field: { path: query.field }, ...empty };
  }
  const all = linesOf(type, query.key).filter((line) => {
    if (line.series[field.index] === undefined) return false;
    if (line.sources.every(({ firstMs, lacksKey }) => lacksKey || firstMs > toMs)) return false;
    return line.lastMs >= fromMs || (type.isKept && (line.existsAt(fromMs) || line.existsAt(toMs)));
  });
  const shown = type.hasKeys ? all.slice(0, linesMax) : all.slice(-linesMax);
  const span = { fromMs, toMs, widthMs: widthOf(toMs - fromMs, query.bucketCount) };
  const scale = scaleOf(type, field);
  let pointCount = 0;
  const lines = shown.map((line): PlotLine => {
    const times: number[] = [];
    const values: (number | null)[] = [];
    const count = line.series[field.index]?.read(span, (timeMs, stored) => {
      const value = scale(stored);
      if (value === null && values.at(-1) === null) return;
      times.push(timeMs);
      values.push(value);
    });
    pointCount += count ?? 0;
    const label = line.key ?? context.labelOf(line.sources[0]?.sender.id);
    const end = endOf(context, type, line, toMs, values.at(-1));
    return { label, ...entityNameOf(type, line, toMs), times, values, ...end };
  });
  const described = describeField(type, field, shown);
  return {
    fromMs,
    toMs,
    field: described,
    lines,
    splitFields: [],
    lineCount: all.length,
    pointCount,
  };
}

/** Rounded up to one of a few steps, so that the intervals of a growing plot stay in place. */
function widthOf(spanMs: number, bucketCount: number): number {
  // The span begins and ends within an interval.
  const exactMs = Math.max(spanMs, 0.01) / Math.max(1, bucketCount - 1);
  return 2 ** (Math.ceil(4 * Math.log2(exactMs)) / 4);
}

function endOf(
  context: Context,
  type: TypeHistory,
  line: Line,
  toMs: number,
  last: number | null | undefined,
): Pick<PlotLine, "isHeld" | "stale"> {
  const reading = type.isKept ? line.readingAt(toMs) : undefined;
  if (reading === undefined) return { isHeld: false };
  const stale = stalenessOf(reading);
  if (stale === undefined) return { isHeld: typeof last === "number" };
  const senderName = context.nameOf(reading.source.sender.id);
  return { isHeld: false, stale: { ...stale, ...(senderName !== undefined && { senderName }) } };
}
