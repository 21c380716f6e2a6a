/** One plot and one download for fields of any types. */
import type { VNode } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type { NamedField } from "../../../src/server/console/api.ts";
import { SpreadsheetButtons } from "../downloads.tsx";
import { Icon } from "../icon.tsx";
import { useSize } from "../use-size.ts";
import { view } from "../view.ts";
import { AxisRanges } from "./axis-ranges.tsx";
import { Chart } from "./chart.tsx";
import { Thinning } from "./plot-section.tsx";
import { makeSharedScene } from "./scene.ts";
import { RangeChip, SpanControls } from "./span-controls.tsx";
import { usePlots } from "./use-plots.ts";

export type PlotRow = NamedField;

export const plotRowsMax = 12;

/** The line of a row has the tint of the row's index. */
export function SharedPlot({ rows }: { readonly rows: readonly PlotRow[] }): VNode {
  const element = useRef<HTMLDivElement>(null);
  const size = useSize(element);
  const limits = view.tickedLimits.value;
  const plots = usePlots(rows, size.width);
  const names = rows.map(({ name }) => name);
  const scene = useMemo(
    () => (size.width > 0 ? makeSharedScene(names, plots, size, limits) : undefined),
    [names.join(), size.width, size.height, limits, ...plots],
  );
  const absent = names.filter((_, at) => plots[at] === null || plots[at]?.lines.length === 0);
  const columns = rows.map(({ topic, key, field, name }) => ({ topic, key, field, name }));
  return (
    <div class="plot-section is-shared">
      <div class="plot-head row">
        <h2>{rows.length} selected</h2>
        <SpreadsheetButtons content={{ columns }} lines={columns} />
        <SpanControls />
        <button
          type="button"
          class="button square"
          aria-label="Clear the selection"
          title="Clear the selection"
          onClick={() => (view.ticked.value = [])}
        >
          <Icon name="close" />
        </button>
      </div>
      <div ref={element} class="plot" style={{ "--least": `${scene?.heightMin ?? 0}px` }}>
        {scene && <Chart scene={scene} />}
        <RangeChip />
      </div>
      {scene?.hasLegend && (
        <div class="plot-legend row small">
          {scene.traces.map(({ label, tint }, index) => (
            <b key={index} class="clip" style={{ color: `var(${tint})` }}>
              {label}
            </b>
          ))}
        </div>
      )}
      {absent.length > 0 && <p class="faint small">No values in this span: {absent.join(", ")}.</p>}
      <Thinning plots={plots.flatMap((plot) => plot ?? [])} />
      <AxisRanges scene={scene} limits={view.tickedLimits} />
    </div>
  );
}
