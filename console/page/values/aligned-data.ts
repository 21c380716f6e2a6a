/** Puts lines with their own times on the one time axis that uPlot needs. */
import uPlot from "uplot";
import type { PlotLine } from "../../../src/server/console/api.ts";

type Points = Pick<PlotLine, "times" | "values">;

/** uPlot's `JoinNullMode.Expand`. Without it, a gap ends at the next point of any other line. */
const expandGaps = 2;
const linePixelsMin = 3;

export function alignedData(lines: readonly Points[]): uPlot.AlignedData {
  if (lines.length === 0) return [[]];
  return uPlot.join(
    lines.map(table),
    lines.map(() => [expandGaps, expandGaps]),
  );
}

/** Joining merges equal times, which would drop a spike or the point before a gap. */
function table({ times, values }: Points): uPlot.AlignedData {
  let previous = -Infinity;
  return [times.map((time) => (previous = Math.max(time, previous + 0.001))), [...values]];
}

/** A kept value holds until the next one, or until a gap: a slope would show values it never had. */
export function withHolds<Line extends Points>(line: Line): Line {
  const times = line.times.flatMap((timeMs) => [timeMs, timeMs]);
  const values = line.values.flatMap((value, index) => [line.values[index - 1] ?? null, value]);
  const isNeeded = (_: unknown, at: number): boolean => at % 2 === 1 || values[at] !== null;
  return { ...line, times: times.filter(isNeeded), values: values.filter(isNeeded) };
}

/**
 * The indexes of the values that need a dot, because their line between two gaps is too short to see.
 * @param values Undefined stands where only another line has a point.
 */
export function pointsWithoutLine(
  values: readonly (number | null | undefined)[],
  xOf: (index: number) => number,
): number[] {
  const lone: number[] = [];
  let run: number[] = [];
  for (const [index, value] of values.entries()) {
    if (typeof value === "number") run.push(index);
    if (value !== null || run.length === 0) continue;
    if (xOf(run.at(-1) ?? 0) - xOf(run[0] ?? 0) < linePixelsMin) lone.push(...run);
    run = [];
  }
  return lone;
}
