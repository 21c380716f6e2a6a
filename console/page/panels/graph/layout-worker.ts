/** A worker that orders the boxes so that few arrows cross. That can take longer than a frame. */
import { Graph, layout } from "@dagrejs/dagre";
import type { Outline, Rows } from "./rows.ts";

addEventListener("message", ({ data }: MessageEvent<Outline>) => postMessage(rowsOf(data)));

function rowsOf({ boxes, arrows }: Outline): Rows {
  const graph = new Graph().setGraph({ rankdir: "LR", nodesep: 0, edgesep: 0 });
  for (const { id } of boxes) graph.setNode(id, { width: 1, height: 1 });
  for (const { from, to } of arrows) graph.setEdge(from, to, {});
  layout(graph);
  const sorted = boxes.toSorted((a, b) => graph.node(a.id).y - graph.node(b.id).y);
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
