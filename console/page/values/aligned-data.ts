/** Puts lines with their own times on the one time axis that uPlot needs. */
import uPlot from "uplot";
import type { PlotLine } from "../../api.ts";

type Points = Pick<PlotLine, "times" | "values">;

/** uPlot's `JoinNullMode.Expand`. Without it, a gap ends at the next point of any other line. */
const expandGaps = 2;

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
