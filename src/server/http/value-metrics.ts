/** Exposes kept values and their staleness as gauges. */
import { type Sample, textOf } from "../../inspect/metric-text.ts";
import type { Values } from "./values.ts";

/** @param mayRead Whether the client may read a topic. */
export async function valueMetricsOf(
  view: Values,
  seriesMax: number,
  mayRead: (topic: string) => boolean,
): Promise<string> {
  await view.monitor.network.ready;
  const [values, stale]: [Sample[], Sample[]] = [[], []];
  let [seriesCount, omittedCount] = [0, 0];
  for (const topic of view.keptTopics) {
    if (!mayRead(topic)) continue;
    for (const entry of view.stateOf(topic)?.entries() ?? []) {
      const { key } = entry;
      if (asWritten(key) !== key) {
        omittedCount += 1;
        continue;
      }
      const {
        entry: { isStale },
        decoded,
      } = await view.read(topic, entry);
      // Prometheus rejects a repeated series, as of the field "a.b" beside a nested one.
      const leaves = new Map(decoded?.leaves.map((leaf) => [asWritten(leaf.name), leaf]));
      const samples = [...leaves.values()].flatMap(({ name: field, value, unit = "" }): Sample[] =>
        ["number", "bigint", "boolean"].includes(typeof value)
          ? [[{ topic, key, field, unit }, Number(value)]]
          : [],
      );
      // A stale value keeps its room, so that other series do not come and go with it.
      if (seriesCount + samples.length + 1 > seriesMax) {
        omittedCount += samples.length + 1;
        continue;
      }
      seriesCount += samples.length + 1;
      stale.push([{ topic, key }, Number(isStale || decoded === undefined)]);
      if (!isStale) for (const each of samples) if (Number.isFinite(each[1])) values.push(each);
    }
  }
  return [
    textOf("plexo_value", "gauge", "Numeric and boolean fields of fresh kept values", values),
    textOf("plexo_value_stale", "gauge", "1 while a kept value is stale or unreadable", stale),
    textOf("plexo_value_series_omitted", "gauge", "Series beyond seriesMax", [[{}, omittedCount]]),
  ].join("");
}

/** UTF-8 has one replacement for all lone surrogates. */
function asWritten(text: string): string {
  return text.replace(/\p{Surrogate}/gu, "\ufffd");
}
