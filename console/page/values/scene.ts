/** Turns plots into lines and scales, which the canvas and the labels above it share. */
import { type Signal, signal } from "@preact/signals";
import type { Field, Plot, PlotLine, TypeDetail } from "../../api.ts";
import { formatNumber, shorten } from "../../format.ts";
import { tintOf } from "../theme.ts";
import type { Size } from "../use-size.ts";
import { view } from "../view.ts";
import { withHolds } from "./aligned-data.ts";
import { type Tick, valueTicks } from "./ticks.ts";
import { spanMinMs } from "./use-plots.ts";

export interface Trace extends Pick<PlotLine, "label" | "times" | "values" | "stale"> {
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
  readonly low: number;
  readonly high: number;
  readonly top: number;
  readonly bottom: number;
  readonly ticks: readonly Tick[];
}

export interface Scene extends Size {
  readonly field: Field;
  readonly traces: readonly Trace[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly lanes: ReadonlyMap<string, Lane>;
  /** On a phone, long names lie above their lines, so that the margin stays narrow. */
  readonly areNamesInside: boolean;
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
): Scene {
  const { toMs, field } = main;
  const traces: Trace[] = [];
  let nextTint = Math.max(keys.length, main.lines.length);
  for (const { name, plot } of [{ name: "", plot: main }, ...compared]) {
    const isCompared = plot !== main;
    for (const [index, given] of plot.lines.entries()) {
      const line = plot.isKept ? withHolds(given) : given;
      const lastIndex = line.values.findLastIndex((value) => value !== null);
      const [timeMs, value] = [line.times[lastIndex], line.values[lastIndex]];
      if (timeMs === undefined || typeof value !== "number") continue;
      // A key has the colour of its row in the tree. A label may add a unit or a sender to the key.
      const keyIndex = keys.indexOf(line.label.split(" · ")[0] ?? "");
      const isOfKey = keyIndex >= 0 && view.by.value === undefined;
      const position = isCompared ? nextTint++ : isOfKey ? keyIndex : index;
      const unit = line.unit ?? plot.field.unit;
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
        outages: plot.isKept && !isCompared ? outagesOf(line) : [],
        field: { ...plot.field, ...(unit !== undefined && { unit }) },
        tint: tintOf(position),
        scale: `y ${plot.field.states?.join() ?? unit ?? `of ${name}`}`,
        isCompared,
        hasEnded: line.values.at(-1) === null,
        isStep: plot.field.states !== undefined,
        last: { timeMs: Math.max(heldMs, timeMs), value },
        shortLabel: isNamed ? shortenInside(label, 21) : "",
      });
    }
  }
  const firstMs = Math.min(toMs - spanMinMs, ...traces.map(({ times }) => times[0] ?? toMs));
  const { lanes, heightMin } = layOut(traces, size.height);
  const axisLabels = [...lanes.values()].flatMap(({ ticks }) => ticks.map(({ label }) => label));
  const areNamesInside = size.width < 500 && traces.some(({ shortLabel }) => shortLabel.length > 6);
  const endLabels = traces.map((trace) => endLabelOf({ lanes, areNamesInside }, trace));
  return {
    ...size,
    field,
    traces,
    fromMs: view.rangeMs.value === undefined ? Math.max(main.fromMs, firstMs) : main.fromMs,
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
function layOut(traces: readonly Trace[], height: number): Pick<Scene, "lanes" | "heightMin"> {
  const groups = [...new Set(traces.map(({ scale }) => scale))].map((scale) => {
    const members = traces.filter((trace) => trace.scale === scale);
    const { states, unit, path } = members[0]?.field ?? {};
    const least = labelPixels * Math.max(members.length, Math.min(10, states?.length ?? 4) + 1);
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
    const [low, high] = rangeOf(members);
    const ticks =
      states
        ?.map((state, value) => ({ value, label: shorten(state, 14) }))
        .filter(({ value }) => value % Math.ceil(states.length / 10) === 0) ??
      valueTicks(low, high, (bottom - top) / 40);
    lanes.set(scale, {
      title: unit ?? (groups.length > 1 ? path : ""),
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
  return bottom - ((value - low) / (high - low)) * (bottom - top);
}

export function valueText({ lanes }: Pick<Scene, "lanes">, trace: Trace, value: number): string {
  const { low = 0, high = Infinity } = lanes.get(trace.scale) ?? {};
  const state = trace.field.states?.[value];
  return state === undefined ? formatNumber(value, high - low) : shorten(state, 14);
}

export function endLabelOf(scene: Pick<Scene, "lanes" | "areNamesInside">, trace: Trace): string {
  return `${scene.areNamesInside ? "" : trace.shortLabel} ${valueText(scene, trace, trace.last.value)}`.trim();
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
  const room = isFlat ? Math.abs(high) * 0.05 || 1 : (high - low) * 0.06;
  return [low - room, high + room];
}

function clamp(value: number): number {
  return Math.max(-1e30, Math.min(1e30, value));
}
