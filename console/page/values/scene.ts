/** Turns plots into lines and scales, which the canvas and the labels above it share. */
import { type Signal, signal } from "@preact/signals";
import type { Field, Plot, PlotLine, TypeDetail } from "../../../src/server/console/api.ts";
import { formatNumber, plotMsMin, shorten } from "../../../src/server/console/format.ts";
import { tintOf } from "../theme.ts";
import type { Size } from "../use-size.ts";
import { type AxisLimit, type AxisLimits, view } from "../view.ts";
import { withHolds } from "./aligned-data.ts";
import { type Tick, valueTicks } from "./ticks.ts";

export interface Trace extends Pick<PlotLine, "label" | "times" | "values" | "lastText" | "stale"> {
  readonly field: Field;
  /** The name of a CSS variable. */
  readonly tint: string;
  /** Names its lane. Only lines with the same unit or the same states share one. */
  readonly scale: string;
  readonly isCompared: boolean;
  readonly isStep: boolean;
  /** True if it ends in a gap, so that its last value is not the present one. */
  readonly hasEnded: boolean;
  readonly last: { readonly timeMs: number; readonly value: number };
  /** The name at its end; empty for the only line of a type without keys. */
  readonly shortLabel: string;
  /** Earlier spans in which a kept value was not fresh. */
  readonly outages: readonly { fromMs: number; toMs: number; value: number }[];
}

/** A horizontal band of the plot, with an axis of its own. */
interface Lane {
  readonly title: string;
  readonly isNumeric: boolean;
  readonly low: number;
  readonly high: number;
  readonly top: number;
  readonly bottom: number;
  readonly ticks: readonly Tick[];
}

export interface Scene extends Size, Required<Pick<Plot, "unrecorded">> {
  readonly field: Field;
  readonly traces: readonly Trace[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly lanes: ReadonlyMap<string, Lane>;
  /** On a phone, long names lie above their lines, so that the margin stays narrow. */
  readonly areNamesInside: boolean;
  /** Those names are in a legend instead, because they would cover the lines of low lanes. */
  readonly hasLegend?: boolean;
  /** The height at which all labels fit. */
  readonly heightMin: number;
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

/** The colours of the drawn lines by their labels, for the cards. */
export const lineTints: Signal<ReadonlyMap<string, string>> = signal(new Map());

const labelPixels = 13;
const characterPixels = 6.8;
/** Above each lane, for its title, and below all, for the time axis. */
const [titlePixels, axisPixels] = [22, 36];

export function makeScene(
  main: Plot,
  compared: readonly NamedPlot[],
  { keys }: TypeDetail,
  size: Size,
  limits: AxisLimits,
): Scene {
  const traces: Trace[] = [];
  let nextTint = Math.max(keys.length, main.lines.length);
  for (const { name, plot } of [{ name: "", plot: main }, ...compared]) {
    const isCompared = plot !== main;
    for (const [index, line] of plot.lines.entries()) {
      const course = courseOf(plot, line, main.toMs);
      if (course === undefined) continue;
      // A key has the colour of its row in the tree. A label may add a unit or a sender to the key.
      const keyIndex = keys.indexOf(line.label.split(" · ")[0] ?? "");
      const isOfKey = keyIndex >= 0 && view.by.value === undefined;
      const position = isCompared ? nextTint++ : isOfKey ? keyIndex : index;
      const { states, unit, path } = course.field;
      const own = line.name ?? line.label;
      const label = !isCompared ? own : plot.lines.length > 1 ? `${shorten(name, 9)} ${own}` : name;
      const isNamed = isCompared || compared.length > 0 || plot.lines.length > 1 || keys.length > 0;
      traces.push({
        ...course,
        ...(isCompared && { outages: [] }),
        label,
        tint: tintOf(position),
        scale: `y ${states?.join() ?? unit ?? `of ${name} ${path}`}`,
        isCompared,
        shortLabel: isNamed ? shortenInside(label, nameLengthMax(size, 21)) : "",
      });
    }
  }
  return sceneOf(main, traces, size, limits);
}

/** Plots of equal rank, each in the tint of its index. Undefined until one has loaded. */
export function makeSharedScene(
  names: readonly string[],
  plots: readonly (Plot | null | undefined)[],
  size: Size,
  limits: AxisLimits,
): Scene | undefined {
  const [first] = plots
    .flatMap((plot) => plot ?? [])
    .sort((one, other) => one.fromMs - other.fromMs);
  if (first === undefined) return undefined;
  const traces = plots.flatMap(
    (plot, index) =>
      plot?.lines.flatMap((line): Trace[] => {
        const course = courseOf(plot, line, first.toMs);
        if (course === undefined) return [];
        const name = names[index] ?? "";
        const label = plot.lines.length > 1 ? `${name} · ${line.label.split(" · ").at(-1)}` : name;
        // Two relays in one lane would cover each other, and `value` says nothing about a quantity.
        const isAlone = course.isStep || ["", "value"].includes(plot.field.path);
        const path = isAlone ? name : plot.field.path;
        const { states, unit } = course.field;
        return [
          {
            ...course,
            label,
            field: { ...course.field, path },
            tint: tintOf(index),
            scale: `y ${states ? index : (unit ?? `of ${path}`)}`,
            isCompared: false,
            shortLabel: shortenInside(label, nameLengthMax(size, 27)),
          },
        ];
      }) ?? [],
  );
  traces.sort((one, other) => Number(one.isStep) - Number(other.isStep));
  const scene = sceneOf({ ...first, field: { path: "the selection" } }, traces, size, limits);
  return { ...scene, hasLegend: scene.areNamesInside };
}

/** A trace without its looks; undefined if the line has no value. */
function courseOf(
  plot: Plot,
  given: PlotLine,
  toMs: number,
): Omit<Trace, "tint" | "scale" | "isCompared" | "shortLabel"> | undefined {
  const line = plot.isKept ? withHolds(given) : given;
  const lastIndex = line.values.findLastIndex((value) => value !== null);
  const [timeMs, value] = [line.times[lastIndex], line.values[lastIndex]];
  if (timeMs === undefined || typeof value !== "number") return undefined;
  const unit = line.unit ?? plot.field.unit;
  // A kept value holds until now, or until it became stale.
  const heldMs = line.isHeld ? toMs : (line.stale?.sinceMs ?? timeMs);
  return {
    ...line,
    ...(heldMs > timeMs && {
      times: [...line.times.slice(0, lastIndex + 1), heldMs],
      values: [...line.values.slice(0, lastIndex + 1), value],
    }),
    outages: plot.isKept ? outagesOf(line) : [],
    field: { ...plot.field, ...(unit !== undefined && { unit }) },
    hasEnded: line.values.at(-1) === null,
    isStep: plot.field.states !== undefined,
    last: { timeMs: Math.max(heldMs, timeMs), value },
  };
}

/** Lines that are younger than the span fill the width, unless the log may still add earlier values. */
export function startOf(
  { fromMs, toMs, isLoading }: Plot,
  lines: readonly Pick<PlotLine, "times">[],
): number {
  if (isLoading) return fromMs;
  return Math.max(
    fromMs,
    Math.min(toMs - plotMsMin, ...lines.map(({ times }) => times[0] ?? toMs)),
  );
}

function sceneOf(main: Plot, traces: readonly Trace[], size: Size, limits: AxisLimits): Scene {
  const { toMs, field, unrecorded = [] } = main;
  const { lanes, heightMin } = layOut(traces, size.height, limits);
  const axisLabels = [...lanes.values()].flatMap(({ ticks }) => ticks.map(({ label }) => label));
  const areNamesInside = size.width < 500 && traces.some(({ shortLabel }) => shortLabel.length > 6);
  const endLabels = traces.map((trace) => endLabelOf({ lanes, areNamesInside }, trace));
  return {
    ...size,
    field,
    traces,
    unrecorded,
    fromMs: view.rangeMs.value === undefined ? startOf(main, traces) : main.fromMs,
    toMs,
    lanes,
    areNamesInside,
    heightMin,
    left: margin(axisLabels, 4, 1) + 6,
    right: size.width - margin(endLabels, 6, 3) - 10,
    top: titlePixels,
    bottom: Math.max(size.height, heightMin) - axisPixels,
    height: Math.max(size.height, heightMin),
  };
}

/** Each lane gets room for its labels. Lanes of numbers share the rest. */
function layOut(
  traces: readonly Trace[],
  height: number,
  limits: AxisLimits,
): Pick<Scene, "lanes" | "heightMin"> {
  const groups = [...new Set(traces.map(({ scale }) => scale))].map((scale) => {
    const members = traces.filter((trace) => trace.scale === scale);
    const { states, unit, path } = members[0]?.field ?? {};
    const least = labelPixels * Math.max(members.length, Math.min(10, states?.length ?? 2) + 1);
    return { scale, members, states, unit, path, least, weight: states ? 1 : 5 };
  });
  const heightMin = groups.reduce((sum, { least }) => sum + titlePixels + least, axisPixels);
  const share =
    Math.max(0, height - heightMin) / groups.reduce((sum, { weight }) => sum + weight, 0);
  const lanes = new Map<string, Lane>();
  let bottom = 0;
  for (const { scale, members, states, unit, path = "", least, weight } of groups) {
    const top = bottom + titlePixels;
    bottom = top + least + weight * share;
    const [low, high] = rangeOf(members, limits.get(scale));
    const ticks =
      states
        ?.map((state, value) => ({ value, label: shorten(state, 14) }))
        .filter(({ value }) => value % Math.ceil(states.length / 10) === 0) ??
      valueTicks(low, high, (bottom - top) / 40);
    lanes.set(scale, {
      title: unit ?? (groups.length > 1 ? path : ""),
      isNumeric: states === undefined,
      low,
      high,
      top,
      bottom,
      ticks,
    });
  }
  return { lanes, heightMin };
}

export function xOf(scene: Scene, timeMs: number): number {
  const share = (timeMs - scene.fromMs) / (scene.toMs - scene.fromMs || 1);
  return scene.left + Math.max(0, Math.min(1, share)) * (scene.right - scene.left);
}

export function yOf(scene: Scene, { scale }: Pick<Trace, "scale">, value: number): number {
  const { low = 0, high = 1, top = 0, bottom = 0 } = scene.lanes.get(scale) ?? {};
  return bottom - ((clamp(value, low, high) - low) / (high - low)) * (bottom - top);
}

export function valueText({ lanes }: Pick<Scene, "lanes">, trace: Trace, value: number): string {
  const { low = 0, high = Infinity } = lanes.get(trace.scale) ?? {};
  const state = trace.field.states?.[value];
  return state === undefined ? formatNumber(value, high - low) : shorten(state, 14);
}

export function endLabelOf(scene: Pick<Scene, "lanes" | "areNamesInside">, trace: Trace): string {
  const { lastText = "", last } = trace;
  const scaled = valueText(scene, trace, last.value);
  // A narrow axis needs more digits than a card, to tell its lines apart.
  const isNarrow = scaled !== formatNumber(last.value) && scaled.length > lastText.length;
  const text = lastText === "" || isNarrow ? scaled : lastText;
  return `${scene.areNamesInside ? "" : trace.shortLabel} ${text}`.trim();
}

/** Moves labels apart until none covers another. */
export function spread(wanted: readonly number[], { top, bottom }: Scene): number[] {
  const sorted = wanted.map((y, index) => ({ y, index })).sort((left, right) => left.y - right.y);
  let edge = top - labelPixels;
  for (const label of sorted) edge = label.y = Math.max(label.y, edge + labelPixels);
  edge = bottom + labelPixels;
  for (const label of sorted.toReversed()) edge = label.y = Math.min(label.y, edge - labelPixels);
  return sorted.sort((left, right) => left.index - right.index).map(({ y }) => y);
}

/** In a wide plot, a name may take a quarter of the width. */
function nameLengthMax({ width }: Pick<Scene, "width">, lengthMin: number): number {
  return Math.max(lengthMin, Math.floor(width / 4 / characterPixels));
}

/** Names such as `fermenter-12` differ at their end. */
function shortenInside(text: string, lengthMax: number): string {
  const half = Math.floor(lengthMax / 2);
  return text.length <= lengthMax ? text : `${text.slice(0, half)}…${text.slice(-half)}`;
}

function outagesOf({ times, values }: PlotLine): Trace["outages"] {
  return times.flatMap((fromMs, index) => {
    const value = values[index - 1];
    if (values[index] !== null || typeof value !== "number") return [];
    const toMs = times.find((_, later) => later > index && values[later] !== null);
    return toMs === undefined ? [] : [{ fromMs, toMs, value }];
  });
}

/** In steps of some characters, so that a changing value does not move the plot. */
function margin(labels: readonly string[], lengthMin: number, step: number): number {
  const length = Math.max(
    lengthMin,
    ...labels.map((label) => Math.ceil(label.length / step) * step),
  );
  return Math.round(length * characterPixels) + 4;
}

function rangeOf(traces: readonly Trace[], limit: AxisLimit | undefined): [number, number] {
  const [least, most] = [
    clamp(Number(limit?.low || -Infinity)),
    clamp(Number(limit?.high || Infinity)),
  ];
  const fitted = fittedRangeOf(traces, least, most);
  const [low, high] = [limit?.low ? least : fitted[0], limit?.high ? most : fitted[1]];
  return high - low > Math.abs(high) * 1e-9 ? [low, high] : fittedRangeOf(traces);
}

function fittedRangeOf(traces: readonly Trace[], least?: number, most?: number): [number, number] {
  const states = traces[0]?.field.states;
  if (states !== undefined) return [-0.3, states.length - 0.7];
  let [low, high] = [Infinity, -Infinity];
  for (const { values } of traces) {
    for (const value of values)
      if (value !== null) [low, high] = [Math.min(low, value), Math.max(high, value)];
  }
  if (low > high) return [0, 1];
  // uPlot cannot find ticks for a range at the limits of floating point.
  [low, high] = [clamp(low, least, most), clamp(high, least, most)];
  const isFlat = high - low <= Math.abs(high) * 1e-9;
  const room = isFlat ? Math.abs(high) * 0.05 || 1 : (high - low) * 0.06;
  return [low - room, high + room];
}

export function clamp(value: number, low = -1e30, high = 1e30): number {
  return Math.max(low, Math.min(high, value));
}
