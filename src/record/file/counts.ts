/** Counts what a file was given and what it has stored, to find out what a failure has lost. */
import type { MonitorEvent } from "../../inspect/monitor/events.ts";

/** Snapshots are not counted, since the next part has them again. */
export interface Counts {
  messageCount: number;
  lostCount: number;
}

export function addToCounts(counts: Counts, event: MonitorEvent): void {
  if (event.kind === "loss") counts.lostCount += event.count;
  else if (event.kind === "message" && event.role !== "snapshot") counts.messageCount += 1;
}
