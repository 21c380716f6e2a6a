/** Places the boxes of a diagram vertically, in units of one row. */
import type { Column } from "./diagram.ts";

/** The part of a diagram that its layout depends on. */
export interface Outline {
  readonly boxes: readonly { readonly id: string; readonly column: Column }[];
  readonly arrows: readonly { readonly from: string; readonly to: string }[];
}

export type Rows = ReadonlyMap<string, number>;

/** Gives each type a band with its senders and receivers. Suits a few types. */
export function rowsInBands({ boxes, arrows }: Outline): Rows {
  const rows = new Map<string, number>();
  let top = 0;
  for (const { id, column } of boxes) {
    if (column !== "type") continue;
    const senders = arrows.filter(({ to }) => to === id).map(({ from }) => from);
    const receivers = arrows.filter(({ from }) => from === id).map(({ to }) => to);
    const columns = [senders, [id], receivers].map((ids) => ids.filter((each) => !rows.has(each)));
    const height = Math.max(...columns.map((ids) => ids.length));
    for (const ids of columns) {
      for (const [index, each] of ids.entries()) {
        rows.set(each, top + index + (height - ids.length) / 2);
      }
    }
    top += height;
  }
  return rows;
}
