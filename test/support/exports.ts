/** Events and a directory for the tests of exports. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MonitorEvent } from "plexo/monitor";
import { type ExportOptions, exportTables } from "plexo/record";
import { onTestFinished } from "vitest";

type EventOf<Kind> = Extract<MonitorEvent, { kind: Kind }>;

export const topic = "dev.Reading.json";
export const noonMs = Date.parse("2026-03-01T12:00Z");

export function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "plexo-export-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function message(
  seconds: number,
  value: unknown,
  more: Partial<EventOf<"message">> = {},
): MonitorEvent {
  return {
    kind: "message",
    timeMs: noonMs + seconds * 1_000,
    topic,
    payload: bytesOf(JSON.stringify(value)),
    sender: "s",
    sequence: undefined,
    key: undefined,
    sentAtMs: undefined,
    role: "message",
    ...more,
  };
}

export function described(
  seconds: number,
  schema: EventOf<"type">["schema"],
  more: Partial<EventOf<"type">> = {},
): MonitorEvent {
  const timeMs = noonMs + seconds * 1_000;
  const rest = { kept: undefined, answerTopic: undefined };
  return { kind: "type", timeMs, topic, sender: "s", schema, ...rest, ...more };
}

export function exportEvents(events: readonly MonitorEvent[], options: ExportOptions) {
  return exportTables({ events: () => events }, { timeZone: "UTC", ...options });
}

/** Exports one type, and returns the lines of its CSV file without the byte order mark. */
export async function csvOf(events: readonly MonitorEvent[], options: Partial<ExportOptions> = {}) {
  const path = join(newDirectory(), "out.csv");
  const result = await exportEvents(events, { path, ...options });
  return { ...result, lines: readFileSync(path, "utf8").slice(1).split("\r\n").slice(0, -1) };
}
