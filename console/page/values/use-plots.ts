import { useLayoutEffect, useState } from "preact/hooks";
import type { Plot } from "../../../src/server/console/api.ts";
import { hourMs } from "../../../src/server/console/format.ts";
import { hurry, liveMs, watch } from "../client.ts";
import { type Compared, comparedText, view, visibleMs } from "../view.ts";
import { startOf } from "./scene.ts";

/** A plot for each source: undefined while it loads, null if the source has nothing to plot. */
export function usePlots(
  sources: readonly Compared[],
  width: number,
  by?: string,
): readonly (Plot | null | undefined)[] {
  const [plots, setPlots] = useState<ReadonlyMap<string, Plot | null>>(new Map());
  const ids = sources.map(comparedText);
  const spanMs = visibleMs();
  const bucketCount = Math.min(500, Math.ceil(width / 100) * 50);

  useLayoutEffect(() => {
    if (bucketCount === 0) return undefined;
    const store = (id: string, plot: Plot | null): void =>
      setPlots((old) => new Map([...old].filter(([other]) => ids.includes(other))).set(id, plot));
    const stops: (() => void)[] = [];
    const follow = ({ topic, key }: Compared, field: string, id: string): void => {
      const input = () => ({
        topic,
        key,
        field,
        by: topic === sources[0]?.topic ? by : undefined,
        bucketCount,
        toMs: view.atMs.peek(),
        spanMs: spanMs === Infinity ? undefined : spanMs,
      });
      let lastJson = "";
      let shownMs = 0;
      // A plot of days moves by less than a pixel a minute, and costs more to draw.
      const intervalMs = (): number => (shownMs > 2 * hourMs ? 10 : 2) * liveMs;
      stops.push(
        watch("plot", input, intervalMs, (plot) => {
          shownMs = plot.toMs - startOf(plot, plot.lines);
          const json = JSON.stringify(plot);
          if (json !== lastJson) store(id, plot);
          lastJson = json;
        }),
      );
    };
    for (const [index, source] of sources.entries()) {
      const id = comparedText(source);
      if (index === 0) {
        follow(source, source.field ?? "", id);
        continue;
      }
      // A compared type may be unknown yet, or lack the field.
      const stop = watch(
        "type",
        () => ({ topic: source.topic }),
        1000,
        (detail) => {
          const field = detail?.fields.find(({ path }) => path === (source.field ?? path));
          if (field === undefined) return store(id, null);
          stop();
          follow(source, field.path, id);
        },
      );
      stops.push(stop);
    }
    return () => stops.forEach((stop) => stop());
  }, [ids.join(), spanMs, by, bucketCount]);
  useLayoutEffect(() => hurry("plot"), [view.atMs.value]);

  return ids.map((id) => plots.get(id));
}
