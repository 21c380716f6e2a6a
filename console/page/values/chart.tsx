/** The canvas, the value axes below it, and above it the end labels, the stale spans and the cursor. */
import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { formatDuration, shorten } from "../../../src/server/console/format.ts";
import { theme } from "../theme.ts";
import { PlotCanvas } from "./canvas.ts";
import { Cursor } from "./cursor.tsx";
import { endLabelOf, lineTints, type Scene, spread, type Trace, xOf, yOf } from "./scene.ts";
import { staleReasons } from "./stale-reasons.ts";

export function Chart({ scene }: { readonly scene: Scene }): VNode {
  const parent = useRef<HTMLDivElement>(null);
  const canvas = useRef<PlotCanvas | undefined>(undefined);
  const focused = useRef<number | undefined>(undefined);
  const { width, height, left, right, traces } = scene;
  useLayoutEffect(() => {
    if (parent.current !== null) canvas.current ??= new PlotCanvas(parent.current, scene);
    canvas.current?.draw(scene, theme.value);
    canvas.current?.focus(focused.current);
    lineTints.value = new Map(traces.map(({ label, tint }) => [label, tint]));
  }, [scene, theme.value]);
  useLayoutEffect(() => () => canvas.current?.close(), []);
  const labelYs = spread(
    traces.map((trace) => yOf(scene, trace, trace.last.value)),
    scene,
  );
  return (
    <>
      <svg class="plot-axes" width={width} height={height} aria-hidden="true">
        {[...scene.lanes].map(([scale, { title, top, bottom, ticks }]) => (
          <g key={scale}>
            <text class="plot-unit" y={top - 7}>
              {shorten(title, 30)}
            </text>
            <path class="plot-base" d={`M${left} ${Math.round(bottom) + 0.5}H${right}`} />
            {ticks.map(({ value, label }) => (
              <g key={value} transform={`translate(0 ${Math.round(yOf(scene, { scale }, value))})`}>
                <path d={`M${left} .5H${right}`} />
                <text x={left - 8} y="4" text-anchor="end">
                  {label}
                </text>
              </g>
            ))}
          </g>
        ))}
        <Unrecorded scene={scene} />
      </svg>
      <div ref={parent} />
      <svg class="plot-labels" width={width} height={height} aria-hidden="true">
        <pattern
          id="plot-hatch"
          width="6"
          height="6"
          patternUnits="userSpaceOnUse"
          patternTransform="rotate(45)"
        >
          <path d="M3 0v6" />
        </pattern>
        {traces.map((trace, index) => (
          <LineEnd key={index} scene={scene} trace={trace} labelY={labelYs[index] ?? 0} />
        ))}
        {traces.length === 0 && (
          <text x={width / 2} y={height / 2} text-anchor="middle">
            No values in this span
          </text>
        )}
      </svg>
      <Cursor
        scene={scene}
        onFocusLine={(index) => canvas.current?.focus((focused.current = index))}
      />
    </>
  );
}

/** A generous average, in pixels. */
const characterWidth = 7;

/** Only the longest span has a label, so that labels cannot collide. */
function Unrecorded({ scene }: { readonly scene: Scene }): VNode {
  const spans = scene.unrecorded
    .filter(({ fromMs, toMs }) => xOf(scene, toMs) - xOf(scene, fromMs) >= 1)
    .sort((one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs));
  return (
    <g class="plot-unrecorded">
      {spans.map(({ fromMs, toMs }, index) => {
        const [left, right] = [xOf(scene, fromMs), xOf(scene, toMs)];
        return (
          <g key={fromMs}>
            <rect x={left} y={scene.top} width={right - left} height={scene.bottom - scene.top} />
            {index === 0 && (
              <text
                x={Math.max(scene.left + 60, (left + right) / 2)}
                y={scene.top - 7}
                text-anchor="middle"
              >
                not recorded, {formatDuration(toMs - fromMs)}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}

function LineEnd({ scene, trace, labelY }: { scene: Scene; trace: Trace; labelY: number }): VNode {
  const { last, stale } = trace;
  const [x, y] = [xOf(scene, last.timeMs), yOf(scene, trace, last.value)];
  const staleText =
    stale && `${shorten(stale.senderName ?? "sender", 20)} ${staleReasons[stale.reason].short}`;
  const isTight = scene.right - x < characterWidth * (staleText?.length ?? 0);
  return (
    <g
      class={stale || trace.hasEnded ? "plot-end is-stale" : "plot-end"}
      style={{ color: `var(${trace.tint})` }}
    >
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
          y={y + (scene.areNamesInside ? 18 : -11)}
          text-anchor={isTight ? "end" : "start"}
        >
          {staleText}
        </text>
      )}
      {Math.abs(labelY - y) > 3 && (
        <path d={`M${scene.right + 3} ${y}L${scene.right + 12} ${labelY}`} />
      )}
      <circle cx={x} cy={y} r={scene.traces.length > 8 ? 2 : 3} />
      {scene.areNamesInside && !scene.hasLegend && (
        <text class="plot-name" x={scene.right - 6} y={labelY - 4} text-anchor="end">
          {trace.shortLabel}
        </text>
      )}
      <text class="plot-label" x={scene.right + 14} y={labelY + 4}>
        {endLabelOf(scene, trace)}
      </text>
    </g>
  );
}
