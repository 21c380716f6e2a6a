/** The forms in which a last value returns: for the network, for the gateway, and for the console. */
import type { Plexus } from "plexo";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { encodeFields } from "../../protocol/compact/fields.ts";
import { unknownVersion } from "../../protocol/kept/version.ts";
import type { LastValue } from "./table.ts";
import type { RestoredEntry } from "./view.ts";

/** Counted from the end of the log. Only the server itself shows an older value. */
export const publishedMsMax: number = 7 * 86_400_000;

export function isPublished(
  { isOwn, isOfProgram, sentAtMs }: LastValue,
  logEndMs: number,
): boolean {
  return isOwn === true && !isOfProgram && sentAtMs >= logEndMs - publishedMsMax;
}

/** Keeps the value as stale, for every subscriber. @throws {UsageError} if the cache is full. */
export function publish(plexus: Plexus, value: LastValue): void {
  const { cache, obtainSynapse } = plexus.internals;
  const { topic, key, payload, schemaId, schema } = value;
  const sentAtMs = Math.round(value.sentAtMs);
  const synapse = obtainSynapse(topic);
  if (schemaId !== undefined && schema !== undefined) synapse.noteServed(schemaId, schema);
  const fields = encodeFields({ key, sentAtMs, version: unknownVersion, isStored: true, schemaId });
  cache().keepLogged(synapse, key ?? "", { payload, fields }, Math.max(0, Date.now() - sentAtMs));
}

export function entryOf(value: LastValue): RestoredEntry {
  const { key = "", payload, sender, schemaId, schema } = value;
  const sentAtMs = Math.round(value.sentAtMs);
  const stale = { reason: "restored", sinceMs: sentAtMs } as const;
  const details = { sentAtMs, schemaId, isStored: true } as const;
  return { key, value: payload, sender, schema, isStale: true, stale, details };
}

export function eventsOf(topic: string, entry: RestoredEntry, timeMs: number): MonitorEvent[] {
  const { value: payload, sender, schema } = entry;
  const { sentAtMs, schemaId } = entry.details ?? {};
  const common = { timeMs, topic, key: entry.key || undefined, sender, sequence: undefined };
  return [
    { kind: "message", ...common, role: "snapshot", payload, sentAtMs, schemaId, schema },
    { kind: "status", ...common, status: "restored", sinceMs: sentAtMs },
  ];
}
