/** Draws the lines and the time axis of a scene with uPlot. Its legend and cursor are off: labels are SVG. */
import uPlot from "uplot";
import { resolveColor } from "../theme.ts";
import { alignedData, pointsWithoutLine } from "./aligned-data.ts";
import { clamp, type Scene, type Trace } from "./scene.ts";
import { type Tick, timeTicks } from "./ticks.ts";

const font = "11px Inter, system-ui, sans-serif";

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
    const { width, height, left, right, traces } = scene;
    const looks = traces.map(({ tint, scale, isCompared, isStep }) => [
      tint,
      scale,
      isCompared,
      isStep,
    ]);
    const shape = JSON.stringify([theme, width, height, left, right, looks]);
    const data = alignedData(
      traces.map(({ times, values, scale }) => {
        // Beyond a limited axis, a line would run through the other lanes.
        const { low, high } = scene.lanes.get(scale) ?? {};
        return {
          times,
          values: values.map((value) => (value === null ? null : clamp(value, low, high))),
        };
      }),
    );
    if (shape === this.#shape) return this.#plot?.setData(data);
    this.#shape = shape;
    this.#plot?.destroy();
    this.#plot = new uPlot(this.#options(), data, this.#parent);
  }

  /** Dims all lines but one. */
  focus(index: number | undefined): void {
    this.#plot?.setSeries(index === undefined ? null : index + 1, { focus: true });
  }

  close(): void {
    this.#plot?.destroy();
  }

  #options(): uPlot.Options {
    const { width, height, left, right, top, bottom, traces, lanes } = this.#scene;
    const scales: uPlot.Scales = {
      x: { time: false, range: () => [this.#scene.fromMs, this.#scene.toMs] },
    };
    for (const scale of lanes.keys()) scales[scale] = { range: () => this.#rangeOf(scale) };
    let ticks: readonly Tick[] = [];
    return {
      width,
      height,
      padding: [top, width - right, 0, left],
      focus: { alpha: 0.3 },
      legend: { show: false },
      cursor: { show: false },
      scales,
      series: [
        {},
        ...traces.map((trace) =>
          series(trace, traces.length <= 8 ? 1.75 : width < 500 ? 0.7 : 1.15),
        ),
      ],
      axes: [
        {
          font,
          stroke: resolveColor("--faint"),
          ticks: { show: false },
          lineGap: 1.25,
          size: height - bottom,
          gap: 8,
          splits: (_plot, _axis, fromMs, toMs) => {
            ticks = timeTicks(fromMs, toMs, (right - left) / (toMs - fromMs < 600_000 ? 72 : 54));
            return ticks.map(({ value }) => value);
          },
          grid: { show: false },
          values: () => ticks.map(({ label }) => label),
        },
        { show: false },
      ],
    };
  }

  /** A scale covers the whole canvas, so it reaches beyond its lane. */
  #rangeOf(scale: string): [number, number] {
    const { top, bottom, lanes } = this.#scene;
    const lane = lanes.get(scale);
    if (lane === undefined) return [0, 1];
    const perPixel = (lane.high - lane.low) / (lane.bottom - lane.top);
    return [lane.low - (bottom - lane.bottom) * perPixel, lane.high + (lane.top - top) * perPixel];
  }
}

function series({ tint, scale, isCompared, isStep }: Trace, width: number): uPlot.Series {
  const stroke = resolveColor(tint);
  const paths = isStep ? uPlot.paths.stepped?.({ align: 1 }) : undefined;
  return {
    scale,
    stroke,
    width,
    pxAlign: false,
    points: { show: false, size: 4, fill: stroke, filter: lonePoints },
    ...(isCompared && { dash: [5, 4] }),
    ...(paths && { paths }),
  };
}

function lonePoints(plot: uPlot, seriesIndex: number): number[] | null {
  const xOf = (index: number): number => plot.valToPos(plot.data[0][index] ?? 0, "x");
  const lone = pointsWithoutLine(Array.from(plot.data[seriesIndex] ?? []), xOf);
  return lone.length === 0 ? null : lone;
}
