/** Draws a diagram: the arrows as SVG, and the boxes as HTML, which can clip long names. */
import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { formatDuration, formatRate } from "../../../../src/server/console/format.ts";
import { shownMs, status } from "../../network.ts";
import { useSize } from "../../use-size.ts";
import { select } from "../../view.ts";
import type { Box, Diagram } from "./diagram.ts";
import type { Rows } from "./rows.ts";

export function Drawing({ diagram, rows }: { diagram: Diagram; rows: Rows }): VNode {
  const element = useRef<HTMLDivElement>(null);
  const { width } = useSize(element);

  const isNarrow = width < 520;
  const [boxWidth, typeWidth, rowHeight] = isNarrow
    ? [width * 0.26, width * 0.3, 56]
    : [Math.min(width * 0.24, 190), Math.min(width * 0.2, 180), 44];
  const lefts = { sender: 0, type: (width - typeWidth) / 2, receiver: width - boxWidth };
  const height = (Math.max(0, ...rows.values()) + 1) * rowHeight;
  const middleOf = (id: string): number => ((rows.get(id) ?? 0) + 0.5) * rowHeight;
  const targets = new Set(diagram.arrows.map(({ to }) => to));
  const sources = new Set(diagram.arrows.map(({ from }) => from));
  const senders = new Set(diagram.boxes.flatMap((box) => (box.column === "sender" ? box.id : [])));

  return (
    <div
      ref={element}
      class={`diagram ${isNarrow ? "narrow" : ""}`}
      style={{ height: `${height}px` }}
    >
      <svg width={width} height={height} aria-hidden="true">
        {diagram.arrows.map(({ from, to, state }) => {
          const [x1, x2] = senders.has(from)
            ? [boxWidth, lefts.type - 3]
            : [lefts.type + typeWidth, lefts.receiver - 3];
          const [y1, y2, middle] = [middleOf(from), middleOf(to), (x1 + x2) / 2];
          return (
            <g key={`${from} ${to}`} class={`arrow ${state}`}>
              <path d={`M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2 - 5} ${y2}h5`} />
              <path d={`M${x2 - 4} ${y2 - 3.5}l4 3.5-4 3.5`} />
            </g>
          );
        })}
      </svg>
      {diagram.boxes.map((box) => {
        const { id, column, label, title, topic, state } = box;
        const style = {
          left: `${lefts[column]}px`,
          top: `${middleOf(id)}px`,
          width: `${column === "type" ? typeWidth : boxWidth}px`,
        };
        if (column !== "type") {
          return (
            <div
              key={id}
              class={`program ${state}`}
              style={style}
              title={`${label} on ${title}`}
              aria-hidden="true"
            >
              <b class="clip">{label}</b>
              <span>{noteOf(box)}</span>
            </div>
          );
        }
        return (
          <div key={id} class={`pill ${state}`} style={style} title={title}>
            {!targets.has(id) && (
              <span class="before" aria-hidden="true">
                nobody sends
              </span>
            )}
            {topic === undefined ? (
              <span class="clip">{label}</span>
            ) : (
              <button type="button" class="clip" onClick={() => select(topic)}>
                {label}
              </button>
            )}
            {!sources.has(id) && !status.value?.isRecording && (
              <span class="after" aria-hidden="true">
                nobody listens
              </span>
            )}
          </div>
        );
      })}
    </div>
  );
}

function noteOf({ column, state, silentSinceMs, perSecond }: Box): string {
  if (silentSinceMs !== undefined) return `silent ${formatDuration(shownMs.value - silentSinceMs)}`;
  if (state === "broken") return perSecond ? "has a problem" : "gets nothing";
  if (state === "silent") return column === "receiver" ? "no sender" : "silent";
  return perSecond === undefined ? "" : `${formatRate(perSecond)}/s`;
}
