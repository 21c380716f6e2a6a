/** A reader withdraws the values that it does not find after a break. The logger may not have written them yet. */
import type { MonitorEvent } from "plexo/monitor";

/**
 * Returns a filter for the batches of one reading, with which such values stay stale.
 * @param endingMs A logger that started after this time has not yet recorded the whole network.
 */
export function withoutGuesses(endingMs: number): (batch: readonly MonitorEvent[]) => typeof batch {
  const stale = new Map<string | undefined, Set<string>>();
  return (batch) => {
    const isBreak =
      batch.findLastIndex((each) => each.kind === "status" && each.status === "connection-lost") >
      batch.findLastIndex(({ kind }) => kind === "message");
    return batch.filter((event) => {
      const isLate = event.timeMs > endingMs;
      if (event.kind === "program") return !(isBreak && isLate && event.status === "closed");
      if (event.kind !== "message" && event.kind !== "status") return true;
      const { topic, key, sender } = event;
      const wasStale = stale.get(sender)?.delete(`${topic} ${key}`) === true;
      if (event.kind === "message" || event.status === "fresh") return true;
      if (event.status === "withdrawn") return !(wasStale && (isBreak || isLate));
      stale.set(sender, (stale.get(sender) ?? new Set<string>()).add(`${topic} ${key}`));
      return true;
    });
  };
}
