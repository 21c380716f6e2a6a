/** Recordings and downloads for tests of the console. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MonitorEvent } from "plexo/monitor";
import { openRecording } from "plexo/record";
import { onTestFinished } from "vitest";
import { createRecordingFile } from "../../../src/record/file/writer.ts";
import { jsonSchemaOf, keptByTank, startMs, topic } from "./events.ts";
import type { RunningConsole } from "./running-console.ts";

/** It is removed when the test ends. */
export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export interface CellarOptions {
  readonly count: number;
  /** The number of the first reading. Default: 0. */
  readonly first?: number;
  readonly topic?: string;
}

/** Writes a recording in which tank A has `n` °C at `n` seconds after `startMs`. */
export async function writeCellar(path: string, options: CellarOptions): Promise<string> {
  const { count, first = 0 } = options;
  const file = await createRecordingFile(path);
  const properties = { tank: { type: "string" }, celsius: { type: "number", unit: "°C" } };
  const schema = {
    notation: "json-schema" as const,
    text: jsonSchemaOf({ type: "object", properties }).text,
  };
  const from = { topic: options.topic ?? topic, sender: "a", timeMs: startMs + 1000 * first };
  const { timeMs } = from;
  await file.write({
    kind: "program",
    timeMs,
    id: "a",
    name: "cellar",
    host: "h",
    status: "running",
  });
  await file.write({ kind: "type", ...from, schema, kept: keptByTank, answerTopic: undefined });
  for (let celsius = first; celsius < first + count; celsius++) {
    await file.write({
      kind: "message",
      ...from,
      timeMs: startMs + 1000 * celsius,
      payload: Buffer.from(JSON.stringify({ tank: "A", celsius })),
      sequence: celsius,
      key: "A",
      sentAtMs: undefined,
      role: "message",
    });
    if (celsius === first + Math.floor(count / 2)) await file.flush();
  }
  await file.close();
  return path;
}

/** `values` has the JSON of the messages, parsed. */
export async function readRecording(path: string) {
  const recording = await openRecording(path);
  const events: MonitorEvent[] = [];
  for await (const event of recording.events()) events.push(event);
  await recording.close();
  const values = events.flatMap((event): unknown[] =>
    event.kind === "message" ? [JSON.parse(Buffer.from(event.payload).toString())] : [],
  );
  return { info: recording.info, events, values };
}

export function requestDownload(
  { origin, token }: Pick<RunningConsole, "origin" | "token">,
  request: object,
  signal: AbortSignal | null = null,
): Promise<Response> {
  const headers = { authorization: `Bearer ${token}` };
  return fetch(`${origin}/download`, {
    method: "POST",
    headers,
    body: JSON.stringify(request),
    signal,
  });
}
