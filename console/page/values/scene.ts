/** Turns plots into lines and scales, which the canvas and the labels above it share. */
import type { Field, Plot, PlotLine, TypeDetail } from "../../api.ts";
import { formatNumber, shorten } from "../../format.ts";
import { tintOf } from "../theme.ts";
import type { Size } from "../use-size.ts";
import { spanMinMs } from "./use-plots.ts";

export interface Trace extends Pick<PlotLine, "label" | "times" | "values" | "stale"> {
  readonly field: Field;
  /** The name of a CSS variable. */
  readonly tint: string;
  /** Fields with the same unit or states share a scale. Only `y` has an axis. */
  readonly scale: string;
  readonly isCompared: boolean;
  readonly isStep: boolean;
  readonly last: { readonly timeMs: number; readonly value: number };
  readonly endLabel: string;
  /** Earlier spans in which a kept value was not fresh. */
  readonly outages: readonly { fromMs: number; toMs: number; value: number }[];
}

export interface Scene extends Size {
  readonly field: Field;
  readonly traces: readonly Trace[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly ranges: ReadonlyMap<string, [number, number]>;
  /** The edges of the area with the lines, in pixels. */
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

export interface NamedPlot {
  readonly name: string;
  readonly plot: Plot;
}

const characterPixels = 6.6;

export function makeScene(
  main: Plot,
  compared: readonly NamedPlot[],
  { keys, kept }: TypeDetail,
  size: Size,
): Scene {
  const { toMs, field } = main;
  const traces: Trace[] = [];
  let nextTint = Math.max(keys.length, main.lines.length);
  for (const { name, plot } of [{ name: "", plot: main }, ...compared]) {
    const isCompared = plot !== main;
    const kind = kindOf(plot.field);
    const scale =
      !isCompared || (kind !== undefined && kind === kindOf(field)) ? "y" : `y ${kind ?? name}`;
    const isKept = !isCompared && kept !== undefined;
    for (const [index, given] of plot.lines.entries()) {
      const line = isKept ? withHolds(given, Math.max(2500, (toMs - plot.fromMs) / 25)) : given;
      const lastIndex = line.values.findLastIndex((value) => value !== null);
      const [timeMs, value] = [line.times[lastIndex], line.values[lastIndex]];
      if (timeMs === undefined || typeof value !== "number") continue;
      const position = isCompared
        ? nextTint++
        : keys.includes(line.label)
          ? keys.indexOf(line.label)
          : index;
      const own = line.name ?? line.label;
      const label = !isCompared ? own : plot.lines.length > 1 ? `${shorten(name, 9)} ${own}` : name;
      // A kept value holds until now, or until it became stale.
      const heldMs = line.isHeld ? toMs : (line.stale?.sinceMs ?? timeMs);
      const isExtended = heldMs > timeMs;
      const isNamed = isCompared || compared.length > 0 || plot.lines.length > 1 || keys.length > 0;
      traces.push({
        ...line,
        ...(isExtended && {
          times: [...line.times.slice(0, lastIndex + 1), heldMs],
          values: [...line.values.slice(0, lastIndex + 1), value],
        }),
        label,
        outages: isKept ? outagesOf(line) : [],
        field: plot.field,
        tint: line.stale ? "--faint" : tintOf(position),
        scale,
        isCompared,
        isStep: plot.field.states !== undefined,
        last: { timeMs: Math.max(heldMs, timeMs), value },
        endLabel:
          `${isNamed ? shorten(label, size.width < 500 ? 8 : 16) : ""} ${valueText(plot.field, value)}`.trim(),
      });
    }
  }
  const firstMs = Math.min(toMs - spanMinMs, ...traces.map(({ times }) => times[0] ?? toMs));
  const ranges = new Map(
    ["y", ...traces.map(({ scale }) => scale)].map((scale) => [
      scale,
      rangeOf(traces.filter((trace) => trace.scale === scale)),
    ]),
  );
  const axisLabels =
    field.states?.map((_, index) => valueText(field, index)) ??
    (ranges.get("y") ?? []).map(formatNumber);
  return {
    ...size,
    field,
    traces,
    fromMs: Math.max(main.fromMs, firstMs),
    toMs,
    ranges,
    left: margin(axisLabels, 5),
    right:
      size.width -
      margin(
        traces.map(({ endLabel }) => endLabel),
        6,
      ) -
      6,
    top: 14,
    bottom: size.height - 24,
  };
}

export function xOf(scene: Scene, timeMs: number): number {
  const share = (timeMs - scene.fromMs) / (scene.toMs - scene.fromMs || 1);
  return scene.left + Math.max(0, Math.min(1, share)) * (scene.right - scene.left);
}

export function yOf(scene: Scene, { scale }: Trace, value: number): number {
  const [low, high] = scene.ranges.get(scale) ?? [0, 1];
  return scene.bottom - ((value - low) / (high - low)) * (scene.bottom - scene.top);
}

export function valueText(field: Field, value: number): string {
  return shorten(field.states?.[value] ?? formatNumber(value), 14);
}

/** A set-point that changes after a long pause has jumped: a slope would show values it never had. */
function withHolds(line: PlotLine, pauseMs: number): PlotLine {
  const points = line.times.flatMap((timeMs, index) => {
    const [beforeMs = timeMs, before = null] = [line.times[index - 1], line.values[index - 1]];
    const point = { timeMs, value: line.values[index] ?? null };
    const isHeld = before !== null && (point.value === null || timeMs - beforeMs > pauseMs);
    return isHeld ? [{ timeMs, value: before }, point] : [point];
  });
  return {
    ...line,
    times: points.map(({ timeMs }) => timeMs),
    values: points.map(({ value }) => value),
  };
}

function outagesOf({ times, values }: PlotLine): Trace["outages"] {
  return times.flatMap((fromMs, index) => {
    const value = values[index - 1];
    if (values[index] !== null || typeof value !== "number") return [];
    const toMs = times.find((_, later) => later > index && values[later] !== null);
    return toMs === undefined ? [] : [{ fromMs, toMs, value }];
  });
}

function kindOf({ unit, states }: Field): string | undefined {
  return states?.join() ?? unit;
}

/** In steps of three characters, so that a changing value does not move the plot. */
function margin(labels: readonly string[], lengthMin: number): number {
  const length = Math.max(lengthMin, ...labels.map((label) => Math.ceil(label.length / 3) * 3));
  return Math.round(length * characterPixels) + 4;
}

function rangeOf(traces: readonly Trace[]): [number, number] {
  const states = traces[0]?.field.states;
  if (states !== undefined) return [-0.3, states.length - 0.7];
  let [low, high] = [Infinity, -Infinity];
  for (const { values } of traces) {
    for (const value of values)
      if (value !== null) [low, high] = [Math.min(low, value), Math.max(high, value)];
  }
  if (low > high) return [0, 1];
  // uPlot cannot find ticks for a range at the limits of floating point.
  [low, high] = [clamp(low), clamp(high)];
  const isFlat = high - low <= Math.abs(high) * 1e-9;
  const room = isFlat ? Math.abs(high) * 0.05 || 1 : (high - low) * 0.1;
  return [low - room, high + room];
}

function clamp(value: number): number {
  return Math.max(-1e30, Math.min(1e30, value));
}
