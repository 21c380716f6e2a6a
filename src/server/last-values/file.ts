/** The file of last values beside a log; see docs/protocols/last-values.md. */

import { Buffer } from "node:buffer";
import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import type { SchemaText } from "../../codec/schema.ts";
import { flushEntry } from "../../io/durable-file.ts";
import { fileExists } from "../../io/large-file.ts";
import { renameRetrying } from "../../io/rename.ts";
import type { KeptDescription } from "../../plexus/network/description.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { pathBesideLog } from "../path-beside-log.ts";
import { jsonPiecesOf, parseJsonPieces } from "./json-pieces.ts";
import type { LastValue } from "./table.ts";
import type { Removal } from "./view.ts";

const version = 1;
const zlibOptions = { chunkSize: 262_144 };

/** What held at one place in the log. */
export interface Saved {
  readonly partNumber: number;
  /** Of the last event that it includes; 0 at the start of a run. */
  readonly timeMs: number;
  readonly types: readonly (readonly [topic: string, kept: KeptDescription])[];
  readonly values: readonly LastValue[];
  readonly removals: readonly Removal[];
}

/** Its payload is base64 only in the file, because strings take room in the heap. */
interface StoredValue extends Omit<LastValue, "schema"> {
  readonly schema: number | undefined;
}

interface Stored extends Omit<Saved, "values"> {
  readonly version: number;
  readonly schemas: readonly SchemaText[];
  readonly values: readonly StoredValue[];
}

export function savedPathOf(logPath: string): string {
  return pathBesideLog(logPath, ".last.json.gz");
}

/** @returns Undefined if there is no file. @throws (rejects) if it is damaged, or has another version. */
export async function readSaved(path: string): Promise<Saved | undefined> {
  if (!(await fileExists(path))) return undefined;
  // "as": gzip has a checksum, and the version is checked next.
  const stored = (await pipeline(
    createReadStream(path),
    createGunzip(zlibOptions),
    (chunks: AsyncIterable<Buffer>) => parseJsonPieces(chunks, decodePayload),
  )) as Stored;
  if (stored.version !== version) throw new TypeError(`its version is not ${version}`);
  const values = stored.values.map((value) => ({
    ...value,
    schema: value.schema === undefined ? undefined : stored.schemas[value.schema],
  }));
  return { ...stored, values };
}

/** Replaces the file atomically. Calls must not overlap. */
export async function writeSaved(path: string, saved: Saved): Promise<void> {
  const indexes = new Map<SchemaText, number>();
  // Copies, because a clock step during the write changes the times.
  const values = saved.values.map((value) => ({
    ...value,
    schema: value.schema && obtain(indexes, value.schema, () => indexes.size),
  }));
  const removals = saved.removals.map((removal) => ({ ...removal }));
  const { partNumber, timeMs, types } = saved;
  const pieces = jsonPiecesOf(
    { version, partNumber, timeMs },
    { types, schemas: indexes.keys(), values: encodePayloads(values), removals },
  );
  // The name is fixed, so that power cuts leave at most one such file.
  const temporaryPath = `${path}.new`;
  await pipeline(pieces, createGzip(zlibOptions), (chunks) =>
    writeFile(temporaryPath, chunks, { mode: 0o600, flush: true }),
  );
  await renameRetrying(temporaryPath, path);
  await flushEntry(path);
}

function* encodePayloads(values: readonly StoredValue[]): Generator<object> {
  for (const value of values)
    yield { ...value, payload: Buffer.from(value.payload).toString("base64") };
}

function decodePayload(element: unknown): unknown {
  if (typeof element !== "object" || element === null) return element;
  if (!("payload" in element) || typeof element.payload !== "string") return element;
  return { ...element, payload: new Uint8Array(Buffer.from(element.payload, "base64")) };
}
