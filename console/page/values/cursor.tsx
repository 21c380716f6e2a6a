/** Reads values off the plot, and zooms: by mouse, touch and keyboard. */
import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import {
  dayMs,
  formatClock,
  formatDuration,
  isSameDay,
} from "../../../src/server/console/format.ts";
import { estimateNowMs } from "../network.ts";
import { showRange, showSpan } from "../view.ts";
import { type Scene, spread, type Trace, valueText, xOf, yOf } from "./scene.ts";

interface Props {
  readonly scene: Scene;
  readonly onFocusLine: (index: number | undefined) => void;
}

/** Of more lines, only the nearest shows its value. */
const readingsMax = 6;
/** A shorter drag is a click or a tap. */
const dragPixelsMin = 10;

export function Cursor({ scene, onFocusLine }: Props): VNode {
  const { fromMs, toMs, left, right, top, bottom, traces } = scene;
  /** `share` is the position between the left and the right edge, from 0 to 1. */
  const [point, setPoint] = useState<{ share: number; y: number } | undefined>(undefined);
  const [dragMs, setDragMs] = useState<number | undefined>(undefined);
  const spanMs = toMs - fromMs;
  const { share = 1, y: pointY = top } = point ?? {};
  const timeMs = fromMs + share * spanMs;
  const x = Math.round(xOf(scene, timeMs)) + 0.5;
  const dragX = dragMs === undefined ? x : xOf(scene, dragMs);
  const isDragging = Math.abs(x - dragX) >= dragPixelsMin;
  const readings = traces.flatMap((trace, index) => {
    const value = point === undefined ? trace.last.value : valueAt(trace, timeMs);
    if (value === undefined) return [];
    return { trace, index, text: valueText(scene, trace, value), y: yOf(scene, trace, value) };
  });
  const isCrowded = traces.length > readingsMax;
  const byDistance = readings.toSorted((a, b) => Math.abs(a.y - pointY) - Math.abs(b.y - pointY));
  const [nearest] = byDistance;
  const shown = isDragging ? [] : isCrowded ? byDistance.slice(0, 1) : readings;
  const focused = point && isCrowded ? shown[0]?.index : undefined;
  useLayoutEffect(() => onFocusLine(focused), [focused]);

  const moveTo = (next: number, y: number): void =>
    setPoint({ share: Math.max(0, Math.min(1, next)), y });
  const leave = (): void => {
    setPoint(undefined);
    setDragMs(undefined);
  };
  const onPointer = (event: PointerEvent & { currentTarget: HTMLElement }): void => {
    const next = Math.max(0, Math.min(1, (event.offsetX - left) / (right - left)));
    const nextMs = fromMs + next * spanMs;
    // A label stands for its line, although it may have been moved aside.
    const endYs = traces.map((trace) => yOf(scene, trace, trace.last.value));
    const label = spread(endYs, scene).findIndex((y) => Math.abs(y - event.offsetY) <= 6.5);
    moveTo(next, (next === 1 ? endYs[label] : undefined) ?? event.offsetY);
    if (event.type === "pointerdown" && event.button === 0) {
      event.currentTarget.setPointerCapture(event.pointerId);
      setDragMs(nextMs);
    }
    if (event.type !== "pointerup" || dragMs === undefined) return;
    setDragMs(undefined);
    if (Math.abs(xOf(scene, nextMs) - dragX) < dragPixelsMin) return;
    showRange(Math.min(dragMs, nextMs), Math.max(dragMs, nextMs));
    leave();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.altKey || event.metaKey || event.ctrlKey) return;
    const by = { ArrowLeft: -0.02, ArrowRight: 0.02, Home: -1, End: 1 }[event.key];
    const factor = { "+": 0.5, "=": 0.5, "-": 2 }[event.key];
    const direction = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (by !== undefined) moveTo(share + by, nearest?.y ?? pointY);
    else if (direction !== undefined && isCrowded) {
      const next = byDistance.find(({ y }) => Math.sign(y - (nearest?.y ?? 0)) === direction);
      moveTo(share, next?.y ?? pointY);
    } else if (factor !== undefined) {
      const endMs = Math.min(estimateNowMs(), timeMs + (toMs - timeMs) * factor);
      showRange(endMs - spanMs * factor, endMs);
    } else if (event.key === "0") showSpan();
    else if (event.key === "Escape") leave();
    else return;
    event.preventDefault();
  };

  const clockOf = (ms: number): string =>
    formatClock(
      ms,
      spanMs > dayMs ? "minutes" : spanMs < 10_000 ? "ms" : "seconds",
      !isSameDay(fromMs, toMs) || !isSameDay(ms, Date.now()),
    );
  const time = (isDragging ? [dragMs ?? 0, timeMs].sort((a, b) => a - b) : [timeMs])
    .map(clockOf)
    .join(" – ");
  const half = time.length * 3.3 + 8;
  const timeX = Math.max(half, Math.min(scene.width - half, (x + dragX) / 2));
  const labelYs = spread(
    shown.map(({ y }) => y - 8),
    scene,
  );
  const isFlipped = x < left + (isCrowded ? 140 : 60);
  const spoken = readings
    .map(({ trace, text }) => `${trace.label} ${text} ${trace.field.unit ?? ""}`.trim())
    .join(", ");
  return (
    <div
      class="plot-cursor"
      role="slider"
      tabIndex={0}
      aria-label={`Plot of ${scene.field.path || "the value"} over ${formatDuration(spanMs)}. Plus and minus zoom, and 0 resets.`}
      aria-valuenow={Math.round(share * 100)}
      aria-valuetext={`${point === undefined ? "Last" : time}: ${spoken || "no value"}`}
      onPointerMove={onPointer}
      onPointerDown={onPointer}
      onPointerUp={onPointer}
      onPointerCancel={leave}
      onPointerLeave={(event) => event.pointerType === "mouse" && leave()}
      onDblClick={() => showSpan()}
      onBlur={leave}
      onKeyDown={onKeyDown}
    >
      {point !== undefined && (
        <svg width={scene.width} height={scene.height} aria-hidden="true">
          {isDragging && (
            <path class="plot-selection" d={`M${x} ${top}V${bottom}H${dragX}V${top}z`} />
          )}
          <path d={`M${x} ${top}V${bottom}`} />
          {shown.map(({ trace, index, text, y }, place) => (
            <g key={index} style={{ color: `var(${trace.tint})` }}>
              <circle cx={x} cy={y} r="3.5" />
              <text
                class="plot-reading"
                x={x + (isFlipped ? 7 : -7)}
                y={labelYs[place]}
                text-anchor={isFlipped ? "start" : "end"}
              >
                {isCrowded ? `${trace.shortLabel}: ${text} ${trace.field.unit ?? ""}` : text}
              </text>
            </g>
          ))}
          <rect x={timeX - half} y={bottom + 4} width={2 * half} height="19" rx="5" />
          <text class="plot-time" x={timeX} y={bottom + 17.5} text-anchor="middle">
            {time}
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
