/** A worker that orders the boxes so that few arrows cross. That can take longer than a frame. */
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel } from "@dagrejs/dagre";
import type { Outline, Rows } from "./rows.ts";

addEventListener("message", ({ data }: MessageEvent<Outline>) => postMessage(rowsOf(data)));

function rowsOf({ boxes, arrows }: Outline): Rows {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>().setGraph({
    rankdir: "LR",
    nodesep: 0,
    edgesep: 0,
  });
  for (const { id } of boxes) graph.setNode(id, { width: 1, height: 1 });
  for (const { from, to } of arrows) graph.setEdge(from, to, {});
  layout(graph);
  const yOf = (id: string): number => graph.node(id).y ?? 0;
  const sorted = boxes.toSorted((a, b) => yOf(a.id) - yOf(b.id));
  // Only dagre's order is used. Its coordinates leave gaps, and the panel has little height.
  const columns = ["sender", "type", "receiver"].map((name) => {
    return sorted.filter(({ column }) => column === name);
  });
  const height = Math.max(...columns.map((column) => column.length));
  return new Map(
    columns.flatMap((column) => {
      return column.map(({ id }, index) => [id, ((index + 0.5) * height) / column.length - 0.5]);
    }),
  );
}
