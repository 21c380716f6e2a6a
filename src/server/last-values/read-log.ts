/** Reads the last values that the file lacks from the end of the log. */
import { openRecording, type RecordingInfo } from "plexo/record";
import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { findParts } from "../../record/recorder/destination.ts";
import type { Saved } from "./file.ts";
import { isPublished, publishedMsMax } from "./restore.ts";
import type { LastValueTable } from "./table.ts";
import { idOf } from "./view.ts";

/** Without a file, only about this many messages are read. */
const messagesMax = 250_000;

/** Adds the events since the file was saved. @returns When the log ends. */
export async function readSince(
  saved: Saved,
  path: string,
  table: LastValueTable,
  onMessage: (event: MessageEvent) => void,
): Promise<number> {
  const parts = (await findParts(path)).filter(({ number }) => number >= saved.partNumber);
  if (parts.length === 0) return saved.timeMs;
  // A recording holds no file open between reads, so it needs no closing.
  const recording = await openRecording(parts.map((part) => part.path));
  const options = { fromMs: saved.timeMs, onBreak: () => table.endRun() };
  for await (const batch of recording.batches(options)) {
    // A read begins with the values that held then. The file's are newer if the log was not flushed.
    for (const event of batch) {
      if (event.kind !== "program" && event.timeMs <= saved.timeMs) continue;
      table.add(event);
      if (event.kind === "message" && event.role === "message") onMessage(event);
    }
  }
  return Math.max(saved.timeMs, recording.info.lastMs);
}

/**
 * For a log without a file, such as that of plexo 0.7. It does not say which sensors were retired, so
 * this takes only the values that the server publishes.
 * @returns When the log ends.
 */
export async function readEnd(path: string, table: LastValueTable): Promise<number> {
  const recording = await openRecording(path, {
    span: ({ lastMs }) => ({ fromMs: lastMs - publishedMsMax }),
  });
  const { info } = recording;
  if (info.messageCount === 0) return 0;
  // The server waits for this, and other topics can be large.
  const topics = info.topics
    .filter(({ kept }) => kept?.isDurable === false)
    .map(({ topic }) => topic);
  if (topics.length === 0) return info.lastMs;
  try {
    const options = { fromMs: startOf(info), topics, onBreak: () => table.endRun() };
    for await (const batch of recording.batches(options))
      for (const event of batch) table.add(event);
  } finally {
    for (const value of table.values())
      if (!isPublished(value, info.lastMs)) table.delete(idOf(value));
  }
  return info.lastMs;
}

function startOf({ firstMs, lastMs, messageCount }: RecordingInfo): number {
  if (messageCount <= messagesMax) return lastMs - publishedMsMax;
  return lastMs - (Math.min(publishedMsMax, lastMs - firstMs) * messagesMax) / messageCount;
}
