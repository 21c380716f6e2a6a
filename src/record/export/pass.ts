/** Reads a source into a tabulator, a little behind the catalog. */

import { TopicSet } from "../../core/topic.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import type { RollupChoice } from "../file/types.ts";
import type { RecordedSchemas } from "../recorded-schemas.ts";
import type { Catalog } from "./catalog.ts";
import type { ExportSource, Settings } from "./options.ts";
import type { Progress } from "./progress.ts";
import type { Tabulator, Tick } from "./tabulator.ts";

/** How far the catalog reads beyond a new sender's first event. */
const aheadBytes = 8 * 2 ** 20;
const eventBytes = 200;

export type PassSettings = Settings & { readonly rollups?: RollupChoice | undefined };

/** @param catalog Undefined if an earlier pass has completed it. */
export async function runPass(
  source: ExportSource,
  settings: PassSettings,
  tabulator: Tabulator,
  progress: Progress,
  schemas: RecordedSchemas,
  catalog?: Catalog,
): Promise<void> {
  const take = async (events: readonly (MonitorEvent | Tick)[]): Promise<void> => {
    for (const event of events) {
      for (let wait = tabulator.add(event); wait !== undefined; wait = tabulator.add(event)) {
        await wait;
        settings.signal?.throwIfAborted();
      }
      const count = event.kind === "message" ? 1 + (event.skipped?.count ?? 0) : 0;
      if (progress.advance(count)) await progress.report();
    }
  };
  const { topics, toMs = Infinity } = settings;
  const selected = new TopicSet();
  for (const pattern of topics ?? []) selected.add(pattern);
  const waiting: { readonly events: readonly (MonitorEvent | Tick)[]; readonly dueAt: number }[] =
    [];
  let byteCount = 0;
  for await (const batch of schemas.complete(batchesOf(source, settings))) {
    const events: (MonitorEvent | Tick)[] = [];
    let hasNewSender = false;
    for (const event of batch) {
      const topic = "topic" in event ? event.topic : undefined;
      if (topics !== undefined && topic !== undefined && !selected.has(topic)) {
        const { timeMs, clockStepMs } = event;
        if (clockStepMs !== undefined && timeMs <= toMs)
          events.push({ kind: "tick", timeMs, clockStepMs });
        continue;
      }
      if (event.kind === "break" && event.timeMs < (settings.fromMs ?? 0)) continue;
      if (event.timeMs <= toMs) events.push(event);
      else if (event.kind !== "type" && event.kind !== "program") continue;
      if (event.kind !== "break" && event.kind !== "tick" && catalog?.add(event))
        hasNewSender = true;
      byteCount += eventBytes + (event.kind === "message" ? event.payload.length : 0);
    }
    waiting.push({ events, dueAt: byteCount + (hasNewSender ? aheadBytes : 0) });
    while (waiting[0] && waiting[0].dueAt <= byteCount) await take(waiting.shift()?.events ?? []);
    if (events.length === 0) await progress.report();
  }
  for (const { events } of waiting) await take(events);
  await tabulator.end(source.info?.periods ?? []);
  await progress.report();
}

async function* batchesOf(
  source: ExportSource,
  { fromMs, toMs, stats, rollups, ...settings }: PassSettings,
): AsyncIterable<readonly (MonitorEvent | Tick)[]> {
  // A value may be in effect for days. Other topics show when the clock has stepped meanwhile.
  const topics =
    stats.length > 0 && source.info?.periods.length !== 1 ? undefined : settings.topics;
  if (source.batches !== undefined) {
    const breaks: Tick[] = [];
    const onBreak = (timeMs: number): void => void breaks.push({ kind: "break", timeMs });
    const options = { fromMs, toMs, topics, onBreak, rollups, bySendTime: true };
    for await (const batch of source.batches(options))
      yield breaks.length > 0 ? [...breaks.splice(0), ...batch] : batch;
    yield breaks;
    return;
  }
  let batch: MonitorEvent[] = [];
  let byteCount = 0;
  const selection = { fromMs, toMs, topics, ...(settings.plot && { rollups }) };
  for await (const event of source.events(selection)) {
    const isMessage = event.kind === "message";
    // A live source may reuse the bytes.
    batch.push(isMessage ? { ...event, payload: new Uint8Array(event.payload) } : event);
    byteCount += eventBytes + (isMessage ? event.payload.length : 0);
    if (byteCount < 2 ** 18) continue;
    yield batch;
    [batch, byteCount] = [[], 0];
  }
  yield batch;
}
