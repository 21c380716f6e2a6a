/** "Who talks to whom": the senders and receivers of one type, or of all. */
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Graph, TypeDetail } from "../../../src/server/console/api.ts";
import { formatRate } from "../../../src/server/console/format.ts";
import { useQuery } from "../client.ts";
import { Choice } from "../controls.tsx";
import { status } from "../network.ts";
import { view } from "../view.ts";
import { type Arrow, type Diagram, diagramOf } from "./graph/diagram.ts";
import { Drawing } from "./graph/drawing.tsx";
import type { Outline, Rows } from "./graph/rows.ts";
import { rowsInBands } from "./graph/rows.ts";

const scopes = [
  ["type", "This type"],
  ["all", "Everything"],
] as const;
const nothing: Graph = { programs: [], types: [] };

export function GraphPanel({ detail }: { readonly detail: TypeDetail }): VNode {
  const scope = view.scope.value;
  return (
    <>
      <div class="row">
        <h2>Who talks to whom</h2>
        <Choice
          label="Scope"
          class="push"
          options={scopes}
          value={scope}
          onChange={(next) => {
            view.scope.value = next;
            // Below a plot, only the heading may be visible.
            requestAnimationFrame(() => document.getElementById("map")?.scrollIntoView(false));
          }}
        />
      </div>
      <Links key={scope} topic={scope === "type" ? detail.topic : undefined} />
    </>
  );
}

function Links({ topic }: { readonly topic: string | undefined }): VNode {
  const isAll = topic === undefined;
  const atMs = view.atMs.value;
  const graph = useQuery("graph", isAll ? { atMs } : { atMs, topic }, isAll ? 2000 : 500);
  const diagram = useMemo(() => diagramOf(graph ?? nothing, topic), [graph, topic]);
  const rows = useRows(diagram, isAll);
  return (
    <>
      <div class={`graph ${isAll ? "whole" : ""}`} role="group" aria-label="Diagram" tabIndex={0}>
        <Drawing diagram={diagram} rows={rows} />
        <ul class="unseen">
          {sentencesOf(diagram).map((sentence) => (
            <li>{sentence}</li>
          ))}
        </ul>
      </div>
      {(diagram.isGrouped || diagram.omittedCount > 0) && (
        <p class="faint small">
          {diagram.isGrouped && "Types are grouped by namespace. "}
          {diagram.omittedCount > 0 && `${diagram.omittedCount} more boxes do not fit.`}
        </p>
      )}
    </>
  );
}

/** The text alternative of the drawing. */
function sentencesOf({ boxes, arrows }: Diagram): readonly string[] {
  const byId = new Map(boxes.map((box) => [box.id, box]));
  const programText = (id: string, state: Arrow["state"]): string => {
    const { label, perSecond } = byId.get(id) ?? {};
    if (state !== "ok") return `${label} (${state === "silent" ? "silent" : "broken link"})`;
    return perSecond === undefined ? `${label}` : `${label} (${formatRate(perSecond)}/s)`;
  };
  return boxes.flatMap(({ id, column, label }) => {
    if (column !== "type") return [];
    const senders = arrows.flatMap(({ from, to, state }) =>
      to === id ? programText(from, state) : [],
    );
    const receivers = arrows.flatMap(({ from, to, state }) =>
      from === id ? programText(to, state) : [],
    );
    const origin = `${label} goes from ${senders.join(", ") || "nobody"}`;
    // A recording does not store who received a message.
    if (status.value?.isRecording) return `${origin}.`;
    return `${origin} to ${receivers.join(", ") || "nobody"}.`;
  });
}

/** Lays a diagram out in bands. With `isUntangled`, a worker then finds an order with fewer crossings. */
function useRows({ boxes, arrows }: Diagram, isUntangled: boolean): Rows {
  const outline: Outline = {
    boxes: boxes.map(({ id, column }) => ({ id, column })),
    arrows: arrows.map(({ from, to }) => ({ from, to })),
  };
  // Rates change all the time, and must not move the boxes.
  const key = JSON.stringify(outline);
  const bands = useMemo(() => rowsInBands(outline), [key]);
  const [untangled, setUntangled] = useState<{ key: string; rows: Rows } | undefined>(undefined);
  useEffect(() => {
    if (!isUntangled) return undefined;
    const worker = new Worker("layout-worker.js", { type: "module" });
    worker.addEventListener("message", ({ data }: MessageEvent<Rows>) => {
      setUntangled({ key, rows: data });
      worker.terminate();
    });
    worker.postMessage(outline);
    return () => worker.terminate();
  }, [key, isUntangled]);
  return isUntangled && untangled?.key === key ? untangled.rows : bands;
}
