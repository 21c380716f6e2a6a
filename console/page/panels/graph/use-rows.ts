import { useEffect, useMemo, useState } from "preact/hooks";
import type { Diagram } from "./diagram.ts";
import { type Outline, type Rows, rowsInBands } from "./rows.ts";

/** Lays a diagram out in bands. With `isUntangled`, a worker then finds an order with fewer crossings. */
export function useRows({ boxes, arrows }: Diagram, isUntangled: boolean): Rows {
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
