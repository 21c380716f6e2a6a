import { type Signal, signal } from "@preact/signals";
import { useLayoutEffect, useState } from "preact/hooks";
import type { RowSummary } from "../../../src/server/console/api.ts";
import { liveMs, watch } from "../client.ts";
import { view } from "../view.ts";
import type { Row } from "./rows.ts";

const rowsMax = 200;
export type Summary = Signal<RowSummary | undefined>;

/** A signal for each visible row, so that a new value renders that row alone. */
export function useSummaries(visible: readonly Row[]): ReadonlyMap<string, Summary> {
  const [state] = useState({ visible, summaries: new Map<string, Summary>() });
  state.visible = visible;
  state.summaries = new Map(
    visible.map(({ id }) => [id, state.summaries.get(id) ?? signal(undefined)]),
  );
  useLayoutEffect(() => {
    let asked: string[] = [];
    const input = () => {
      const rows = state.visible.filter((row) => row.kind !== "group").slice(0, rowsMax);
      asked = rows.map(({ id }) => id);
      return {
        atMs: view.atMs.peek(),
        rows: rows.map(({ type, key }) => ({ topic: type.topic, key })),
      };
    };
    return watch("rows", input, liveMs, (outputs) => {
      for (const [index, id] of asked.entries()) {
        const [summary, output] = [state.summaries.get(id), outputs[index]];
        if (summary && JSON.stringify(summary.peek()) !== JSON.stringify(output))
          summary.value = output;
      }
    });
  }, []);
  return state.summaries;
}
