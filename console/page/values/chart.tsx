/** The canvas, and above it the end labels, the stale spans and the cursor. */
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Plot, TypeDetail } from "../../api.ts";
import { formatClock, formatDuration, shorten } from "../../format.ts";
import { theme } from "../theme.ts";
import type { Size } from "../use-size.ts";
import { PlotCanvas } from "./canvas.ts";
import { makeScene, type NamedPlot, type Scene, type Trace, valueText, xOf, yOf } from "./scene.ts";
import { staleReasons } from "./stale-reasons.ts";

interface Props {
  readonly main: Plot;
  readonly compared: readonly NamedPlot[];
  readonly detail: TypeDetail;
  readonly size: Size;
}

const labelPixels = 13;

export function Chart({ main, compared, detail, size }: Props): VNode {
  const parent = useRef<HTMLDivElement>(null);
  const canvas = useRef<PlotCanvas | undefined>(undefined);
  const scene = makeScene(main, compared, detail, size);
  const currentTheme = theme.value;
  useLayoutEffect(() => {
    if (parent.current !== null) canvas.current ??= new PlotCanvas(parent.current, scene);
    canvas.current?.draw(scene, currentTheme);
  });
  useLayoutEffect(() => () => canvas.current?.close(), []);
  const labelYs = spread(
    scene.traces.map((trace) => yOf(scene, trace, trace.last.value)),
    scene,
  );
  return (
    <>
      <div ref={parent} />
      <svg class="plot-labels" width={size.width} height={size.height} aria-hidden="true">
        <pattern
          id="plot-hatch"
          width="6"
          height="6"
          patternUnits="userSpaceOnUse"
          patternTransform="rotate(45)"
        >
          <path d="M3 0v6" />
        </pattern>
        <text x="0" y="7">
          {shorten(main.field.unit ?? "", 20)}
        </text>
        {scene.traces.map((trace, index) => (
          <LineEnd key={index} scene={scene} trace={trace} labelY={labelYs[index] ?? 0} />
        ))}
        {scene.traces.length === 0 && (
          <text x={size.width / 2} y={size.height / 2} text-anchor="middle">
            No values in this span
          </text>
        )}
      </svg>
      <Cursor scene={scene} />
    </>
  );
}

/** A generous average, in pixels. */
const characterWidth = 7;

function LineEnd({ scene, trace, labelY }: { scene: Scene; trace: Trace; labelY: number }): VNode {
  const { last, stale } = trace;
  const [x, y] = [xOf(scene, last.timeMs), yOf(scene, trace, last.value)];
  const staleText =
    stale && `${shorten(stale.senderName ?? "sender", 20)} ${staleReasons[stale.reason].short}`;
  const isTight = scene.right - x < characterWidth * (staleText?.length ?? 0);
  return (
    <g class={stale ? "plot-end is-stale" : "plot-end"} style={{ color: `var(${trace.tint})` }}>
      {trace.outages.map(({ fromMs, toMs, value }) => (
        <rect
          key={fromMs}
          x={xOf(scene, fromMs)}
          y={yOf(scene, trace, value) - 6}
          width={xOf(scene, toMs) - xOf(scene, fromMs)}
          height="12"
          fill="url(#plot-hatch)"
        />
      ))}
      {stale && (
        <rect x={x} y={y - 6} width={scene.right - x} height="12" fill="url(#plot-hatch)" />
      )}
      {stale && scene.traces.filter((each) => each.stale).length <= 3 && (
        <text
          class="plot-stale"
          x={isTight ? scene.right : x}
          y={y - 11}
          text-anchor={isTight ? "end" : "start"}
        >
          {staleText}
        </text>
      )}
      <circle cx={x} cy={y} r="3" />
      <text class="plot-label" x={scene.right + 10} y={labelY + 4}>
        {trace.endLabel}
      </text>
    </g>
  );
}

function Cursor({ scene }: { readonly scene: Scene }): VNode {
  /** The position between the left and the right edge, from 0 to 1. */
  const [share, setShare] = useState<number | undefined>(undefined);
  const moveTo = (next: number): void => setShare(Math.max(0, Math.min(1, next)));
  const onPointer = ({ offsetX }: PointerEvent): void =>
    moveTo((offsetX - scene.left) / (scene.right - scene.left));
  const onKeyDown = (event: KeyboardEvent): void => {
    const by = { ArrowLeft: -0.02, ArrowRight: 0.02, Home: -1, End: 1 }[event.key];
    if (event.key === "Escape") setShare(undefined);
    if (by === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    moveTo((share ?? 1) + by);
  };
  const timeMs = scene.fromMs + (share ?? 1) * (scene.toMs - scene.fromMs);
  const x = Math.round(xOf(scene, timeMs)) + 0.5;
  const readings = scene.traces.flatMap((trace) => {
    const value = share === undefined ? trace.last.value : valueAt(trace, timeMs);
    return value === undefined
      ? []
      : [{ trace, text: valueText(trace.field, value), y: yOf(scene, trace, value) }];
  });
  const labelYs = spread(
    readings.map(({ y }) => y - 8),
    scene,
  );
  const isFlipped = x < scene.left + 60;
  const spoken = readings.map(({ trace, text }) => `${trace.label} ${text}`).join(", ");
  return (
    <div
      class="plot-cursor"
      role="slider"
      tabIndex={0}
      aria-label={`Plot of ${scene.field.path || "the value"} over ${formatDuration(scene.toMs - scene.fromMs)}`}
      aria-valuenow={Math.round((share ?? 1) * 100)}
      aria-valuetext={`${share === undefined ? "Last" : formatClock(timeMs)}: ${spoken || "no value"}`}
      onPointerMove={onPointer}
      onPointerDown={onPointer}
      onPointerLeave={(event) => event.pointerType === "mouse" && setShare(undefined)}
      onBlur={() => setShare(undefined)}
      onKeyDown={onKeyDown}
    >
      {share !== undefined && (
        <svg width={scene.width} height={scene.height} aria-hidden="true">
          <path d={`M${x} ${scene.top}V${scene.bottom}`} />
          {readings.map(({ trace, text, y }, index) => (
            <g key={index} style={{ color: `var(${trace.tint})` }}>
              <circle cx={x} cy={y} r="3.5" />
              <text
                class="plot-reading"
                x={x + (isFlipped ? 7 : -7)}
                y={labelYs[index]}
                text-anchor={isFlipped ? "start" : "end"}
              >
                {text}
              </text>
            </g>
          ))}
          <rect x={x - 33} y="-4" width="66" height="19" rx="5" />
          <text class="plot-time" x={x} y="9.5" text-anchor="middle">
            {formatClock(timeMs)}
          </text>
        </svg>
      )}
    </div>
  );
}

/** The last value up to a moment; undefined in a gap, and beyond the end of the line. */
function valueAt({ times, values, last, stale }: Trace, timeMs: number): number | undefined {
  if (timeMs > last.timeMs + (stale ? 0 : 1000)) return undefined;
  return values[times.findLastIndex((time) => time <= timeMs)] ?? undefined;
}

/** Moves labels apart until none covers another. */
function spread(wanted: readonly number[], { top, bottom }: Scene): number[] {
  const sorted = wanted.map((y, index) => ({ y, index })).sort((left, right) => left.y - right.y);
  let edge = top - labelPixels;
  for (const label of sorted) edge = label.y = Math.max(label.y, edge + labelPixels);
  edge = bottom + labelPixels;
  for (const label of sorted.toReversed()) edge = label.y = Math.min(label.y, edge - labelPixels);
  return sorted.sort((left, right) => left.index - right.index).map(({ y }) => y);
}
