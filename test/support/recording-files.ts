/** Writes and reads the files of recordings, for tests. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { MessageEvent, MonitorEvent } from "../../src/inspect/monitor/events.ts";
import { openRecording } from "../../src/record/file/recording.ts";
import type { RecordingEventsOptions } from "../../src/record/file/types.ts";
import { createRecordingFile } from "../../src/record/file/writer.ts";

export const startMs = Date.UTC(2026, 2, 1, 12);
export const reading = "dev.brewery.Reading.json";

export function message(offsetMs: number, fields: Partial<MessageEvent> = {}): MessageEvent {
  return {
    kind: "message",
    timeMs: startMs + offsetMs,
    topic: reading,
    payload: new TextEncoder().encode(`{"celsius":${offsetMs}}`),
    sender: "a1",
    sequence: Math.floor(offsetMs),
    key: undefined,
    sentAtMs: undefined,
    role: "message",
    ...fields,
  };
}

export async function temporaryPath(name = "test.mcap"): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "plexo-file-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return join(folder, name);
}

/** Writes a chunk for each list. */
export async function writeChunks(path: string, ...chunks: (readonly MonitorEvent[])[]) {
  const file = await createRecordingFile(path);
  for (const events of chunks) {
    for (const event of events) {
      const wait = file.write(event);
      if (wait !== undefined) await wait;
    }
    await file.flush();
  }
  await file.close();
  return file;
}

export async function eventsOf(path: string | string[], options?: RecordingEventsOptions) {
  const recording = await openRecording(path);
  const events: MonitorEvent[] = [];
  for await (const event of recording.events(options)) events.push(event);
  await recording.close();
  return events;
}
