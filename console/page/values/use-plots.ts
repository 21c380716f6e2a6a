import { useLayoutEffect, useState } from "preact/hooks";
import type { Plot } from "../../../src/server/console/api.ts";
import { hourMs } from "../../../src/server/console/format.ts";
import { hurry, liveMs, watch } from "../client.ts";
import { estimateNowMs } from "../network.ts";
import { type Compared, comparedText, view, visibleMs } from "../view.ts";

export const spanMinMs = 10_000;

/** A plot for each source: undefined while it loads, null if the source has nothing to plot. */
export function usePlots(
  sources: readonly Compared[],
  width: number,
  by?: string,
): readonly (Plot | null | undefined)[] {
  const [plots, setPlots] = useState<ReadonlyMap<string, Plot | null>>(new Map());
  const ids = sources.map(comparedText);
  const [wantedMs, isRange] = [visibleMs(), view.rangeMs.value !== undefined];
  const bucketCount = Math.min(500, Math.ceil(width / 100) * 50);

  useLayoutEffect(() => {
    if (bucketCount === 0) return undefined;
    // Data that is younger than the span fills the width, so it needs finer intervals.
    let firstMs = Infinity;
    const spanMs = (): number | undefined => {
      const ageMs = (view.atMs.peek() ?? estimateNowMs()) - firstMs;
      // In steps, because intervals that change with each poll would make the lines flicker.
      const fitMs =
        spanMinMs *
        1.5 ** Math.ceil(Math.log(Math.max(1, (ageMs + 2000) / spanMinMs)) / Math.log(1.5));
      const askedMs = Math.min(wantedMs, isRange || firstMs === Infinity ? Infinity : fitMs);
      return askedMs === Infinity ? undefined : askedMs;
    };
    // A plot of days moves by less than a pixel a minute, and costs more to draw.
    const intervalMs = (): number => ((spanMs() ?? 0) > 2 * hourMs ? 10 : 2) * liveMs;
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
        spanMs: spanMs(),
      });
      let lastJson = "";
      stops.push(
        watch("plot", input, intervalMs, (plot) => {
          firstMs = Math.min(firstMs, ...plot.lines.map(({ times }) => times[0] ?? Infinity));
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
  }, [ids.join(), wantedMs, isRange, by, bucketCount]);
  useLayoutEffect(() => hurry("plot"), [view.atMs.value]);

  return ids.map((id) => plots.get(id));
}
