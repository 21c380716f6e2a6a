/** Recordings that tests write event by event, as real files. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Neuron } from "plexo";
import { type MonitorEvent, openRecording, type Recording } from "plexo/record";
import { onTestFinished } from "vitest";
import { createRecordingFile } from "../../../src/record/file/writer.ts";

type EventOf<Kind> = Extract<MonitorEvent, { kind: Kind }>;

export const startMs: number = Date.UTC(2026, 2, 1);
export const [first, second] = ["00000000000000a1", "00000000000000b2"];
let sequence = 0;

export function message<T>(
  atMs: number,
  neuron: Neuron<T>,
  value: T,
  more: Partial<EventOf<"message">> = {},
): MonitorEvent {
  const key = neuron.codec.isSecret === true ? undefined : neuron.keyOf(value) || undefined;
  const payload = neuron.codec.encode(value);
  const id = { sender: first, sequence: sequence++ };
  const rest = { topic: neuron.name, payload, key, sentAtMs: undefined, ...id };
  return { kind: "message", timeMs: startMs + atMs, role: "message", ...rest, ...more };
}

export function status(
  atMs: number,
  { name: topic }: Neuron,
  key: string | undefined,
  what: EventOf<"status">["status"],
  sender: string = first,
): MonitorEvent {
  const timeMs = startMs + atMs;
  return { kind: "status", timeMs, topic, key, sender, status: what, sinceMs: undefined };
}

export function type(
  atMs: number,
  { name: topic, isKept, hasKeys, isDurable, codec }: Neuron,
  more: Partial<EventOf<"type">> = {},
): MonitorEvent {
  const kept = isKept ? { hasKeys, isDurable, keyCount: 1 } : undefined;
  const schema = codec.schema && { notation: codec.schema.notation, text: codec.schema.text };
  const described = { topic, sender: first, schema, kept, answerTopic: undefined };
  return { kind: "type", timeMs: startMs + atMs, ...described, ...more };
}

export function temporaryPath(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), "plexo-play-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, name);
}

export async function fileOf(events: Iterable<MonitorEvent>): Promise<string> {
  const path = temporaryPath("test.mcap");
  const file = await createRecordingFile(path);
  for (const event of events) await file.write(event);
  await file.close();
  return path;
}

export async function recordingOf(events: Iterable<MonitorEvent>): Promise<Recording> {
  const recording = await openRecording(await fileOf(events));
  onTestFinished(() => recording.close());
  return recording;
}
