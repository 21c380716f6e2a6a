/** Draws the lines and axes of a scene with uPlot. Its legend and cursor are off: labels are SVG. */
import uPlot from "uplot";
import { formatClock } from "../../format.ts";
import { resolveColor } from "../theme.ts";
import { alignedData } from "./aligned-data.ts";
import { type Scene, type Trace, valueText } from "./scene.ts";

const font = "11px Inter, system-ui, sans-serif";
const dayMs = 86_400_000;
const stepsMs = [
  2, 5, 10, 15, 30, 60, 120, 180, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200,
].map((seconds) => seconds * 1000);
const tickFormat = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 10 });

export class PlotCanvas {
  readonly #parent: HTMLElement;
  #plot: uPlot | undefined;
  #shape = "";
  #scene: Scene;

  constructor(parent: HTMLElement, scene: Scene) {
    this.#parent = parent;
    this.#scene = scene;
  }

  draw(scene: Scene, theme: string): void {
    this.#scene = scene;
    const { width, height, left, right, traces, field } = scene;
    const looks = traces.map(({ tint, scale, isCompared, isStep }) => [
      tint,
      scale,
      isCompared,
      isStep,
    ]);
    const shape = JSON.stringify([theme, width, height, left, right, looks, field]);
    const data = alignedData(traces);
    if (shape === this.#shape) return this.#plot?.setData(data);
    this.#shape = shape;
    this.#plot?.destroy();
    this.#plot = new uPlot(this.#options(), data, this.#parent);
  }

  close(): void {
    this.#plot?.destroy();
  }

  #options(): uPlot.Options {
    const { width, height, left, right, top, bottom, traces, field, ranges } = this.#scene;
    const axis = { font, stroke: resolveColor("--faint"), ticks: { show: false } };
    const { states } = field;
    const scales: uPlot.Scales = {
      x: { time: true, range: () => [this.#scene.fromMs, this.#scene.toMs] },
    };
    for (const scale of ranges.keys())
      scales[scale] = { range: () => this.#scene.ranges.get(scale) ?? [0, 1] };
    return {
      width,
      height,
      ms: 1,
      padding: [top, width - right, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales,
      series: [{}, ...traces.map(series)],
      axes: [
        {
          ...axis,
          size: height - bottom,
          gap: 8,
          splits: (_plot, _axis, fromMs, toMs) => timeTicks(fromMs, toMs, (right - left) / 90),
          grid: { show: false },
          border: { show: true, stroke: resolveColor("--edge"), width: 1 },
          values: (_plot, ticks) =>
            ticks.map((tick) =>
              formatClock(tick, ticks.some((each) => each % 60_000 !== 0) ? "seconds" : "minutes"),
            ),
        },
        {
          ...axis,
          size: left,
          space: 48,
          grid: { stroke: resolveColor("--line"), width: 1 },
          ...(states && {
            splits: states
              .map((_, index) => index)
              .filter((index) => index % Math.ceil(states.length / 10) === 0),
          }),
          values: (_plot, ticks) =>
            ticks.map((tick) =>
              states || Math.abs(tick) >= 1e12
                ? valueText(field, tick)
                : tickFormat.format(tick + 0),
            ),
        },
      ],
    };
  }
}

/** Round local times. uPlot's own ticks fall on odd seconds. */
function timeTicks(fromMs: number, toMs: number, countMax: number): number[] {
  const stepMs =
    stepsMs.find((step) => (toMs - fromMs) / step <= countMax) ??
    Math.ceil((toMs - fromMs) / dayMs) * dayMs;
  const offsetMs = new Date(toMs).getTimezoneOffset() * 60_000;
  const ticks: number[] = [];
  for (
    let tick = Math.ceil((fromMs - offsetMs) / stepMs) * stepMs + offsetMs;
    tick <= toMs;
    tick += stepMs
  )
    ticks.push(tick);
  return ticks;
}

function series({ tint, scale, isCompared, isStep }: Trace): uPlot.Series {
  const stroke = resolveColor(tint);
  const paths = isStep ? uPlot.paths.stepped?.({ align: 1 }) : undefined;
  return {
    scale,
    stroke,
    width: 1.75,
    pxAlign: false,
    points: { show: false, size: 4, fill: stroke, filter: lonePoints },
    ...(isCompared && { dash: [5, 4] }),
    ...(paths && { paths }),
  };
}

/** A value between two gaps has no line, so it gets a dot. */
function lonePoints(plot: uPlot, seriesIndex: number): number[] | null {
  const lone: number[] = [];
  let [runLength, lastIndex] = [0, 0];
  // Undefined stands where only another line has a point.
  for (const [index, value] of Array.from(plot.data[seriesIndex] ?? []).entries()) {
    if (value === undefined) continue;
    if (value === null && runLength === 1) lone.push(lastIndex);
    [runLength, lastIndex] = [value === null ? 0 : runLength + 1, index];
  }
  return lone.length === 0 ? null : lone;
}
