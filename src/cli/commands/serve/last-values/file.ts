/** The file of last values beside a log; see docs/protocols/last-values.md. */
import { Buffer } from "node:buffer";
import { readFile, writeFile } from "node:fs/promises";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import type { SchemaText } from "../../../../codec/schema.ts";
import { flushEntry } from "../../../../io/durable-file.ts";
import { fileExists } from "../../../../io/large-file.ts";
import { renameRetrying } from "../../../../io/rename.ts";
import type { KeptDescription } from "../../../../plexus/network/description.ts";
import type { Removal } from "../../../../server/catalog/last-values.ts";
import { obtain } from "../../../../util/collections/obtain.ts";
import type { LastValue } from "./table.ts";

const version = 1;

/** What held at one place in the log. */
export interface Saved {
  readonly partNumber: number;
  /** Of the last event that it includes; 0 at the start of a run. */
  readonly timeMs: number;
  readonly types: readonly (readonly [topic: string, kept: KeptDescription])[];
  readonly values: readonly LastValue[];
  readonly removals: readonly Removal[];
}

interface StoredValue extends Omit<LastValue, "payload" | "schema"> {
  readonly payload: string;
  readonly schema: number | undefined;
}

interface Stored extends Omit<Saved, "values"> {
  readonly version: number;
  readonly schemas: readonly SchemaText[];
  readonly values: readonly StoredValue[];
}

export function savedPathOf(logPath: string): string {
  return `${logPath.replace(/\.mcap$/, "")}.last.json.gz`;
}

/** @returns Undefined if there is no file. @throws (rejects) if it is damaged, or has another version. */
export async function readSaved(path: string): Promise<Saved | undefined> {
  if (!(await fileExists(path))) return undefined;
  // "as": gzip has a checksum, and the version is checked next.
  const stored = JSON.parse(String(await promisify(gunzip)(await readFile(path)))) as Stored;
  if (stored.version !== version) throw new TypeError(`its version is not ${version}`);
  const values = stored.values.map((value) => ({
    ...value,
    payload: new Uint8Array(Buffer.from(value.payload, "base64")),
    schema: value.schema === undefined ? undefined : stored.schemas[value.schema],
  }));
  return { ...stored, values };
}

/** Replaces the file atomically. Calls must not overlap. */
export async function writeSaved(path: string, saved: Saved): Promise<void> {
  const indexes = new Map<SchemaText, number>();
  const values = saved.values.map((value) => ({
    ...value,
    payload: Buffer.from(value.payload).toString("base64"),
    schema: value.schema && obtain(indexes, value.schema, () => indexes.size),
  }));
  const stored: Stored = { version, ...saved, schemas: [...indexes.keys()], values };
  const bytes = await promisify(gzip)(JSON.stringify(stored));
  // The name is fixed, so that power cuts leave at most one such file.
  const temporaryPath = `${path}.new`;
  await writeFile(temporaryPath, bytes, { mode: 0o600, flush: true });
  await renameRetrying(temporaryPath, path);
  await flushEntry(path);
}
