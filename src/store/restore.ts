/** Reads a store's file at start-up: creates it, cuts off a torn tail, or recovers it on request. */

import type { DurableFile } from "../io/durable-file.ts";
import { randomUint32 } from "../io/entropy.ts";
import { StoreError } from "../util/errors.ts";
import {
  encodeCommitMark,
  encodeFile,
  formatVersion,
  type Header,
  headerBytes,
  LogDecoder,
} from "./log-format.ts";
import { ValueTable } from "./value-table.ts";

export interface Restored {
  readonly table: ValueTable;
  readonly salt: number;
  /** Describes the bytes that were discarded, if any. */
  readonly notice: StoreError | undefined;
}

export const fileName = "values.db";
/** An operator gives a damaged file this name to have it recovered. */
const recoverName = "values.recover";
const damagedName = "values.damaged";

/** @throws {StoreError} if the file is damaged or has a newer format; also system errors. */
export function restore(file: DurableFile): Restored {
  const bytes = file.readSync();
  if (bytes !== undefined) return replay(file, bytes);
  const damaged = file.sibling(recoverName);
  const damagedBytes = damaged.readSync();
  if (damagedBytes === undefined) return create(file, new ValueTable(), undefined);
  const { table, notice } = salvage(damaged.path, damagedBytes);
  const restored = create(file, table, notice);
  damaged.renameSync(damagedName);
  return restored;
}

function create(file: DurableFile, table: ValueTable, notice: StoreError | undefined): Restored {
  const salt = randomUint32();
  file.replaceSync(encodeFile(table.values(), salt));
  return { table, salt, notice };
}

function replay(file: DurableFile, bytes: Uint8Array): Restored {
  const { path } = file;
  const decoder = new LogDecoder(bytes);
  const salt = supportedHeader(path, decoder)?.salt;
  if (salt === undefined) throw damageError(path, 0, "it has no intact header");
  const table = new ValueTable();
  let offset = headerBytes;
  let isMarked = false;
  for (let record = decoder.record(offset, salt); record; record = decoder.record(offset, salt)) {
    if (record.change !== undefined) table.apply(record.change);
    isMarked = record.change === undefined;
    offset = record.end;
  }
  // A later commit mark proves that the bad bytes were once on disk, so they are not a torn write.
  for (const markSalt of decoder.commitMarkSalts(offset)) {
    if (markSalt === salt) throw damageError(path, offset, "a confirmed record fails its checksum");
  }
  file.resumeSync(offset, isMarked ? undefined : encodeCommitMark(salt, offset));
  const discardedBytes = bytes.length - offset;
  if (discardedBytes === 0) return { table, salt, notice: undefined };
  const notice = new StoreError(
    `the store ${path} ended with an incomplete write, as after a crash; ` +
      `discarded ${discardedBytes} bytes at offset ${offset}`,
    { details: { path, offset, discardedBytes } },
  );
  return { table, salt, notice };
}

/** Applies every intact record, and skips the bytes between them. */
function salvage(path: string, bytes: Uint8Array): Omit<Restored, "salt"> {
  const decoder = new LogDecoder(bytes);
  const [firstMarkSalt = 0] = decoder.commitMarkSalts(0);
  const salt = supportedHeader(path, decoder)?.salt ?? firstMarkSalt;
  const table = new ValueTable();
  let discardedBytes = 0;
  for (let offset = headerBytes; offset < bytes.length; ) {
    const record = decoder.record(offset, salt);
    if (record === undefined) discardedBytes += 1;
    else if (record.change !== undefined) table.apply(record.change);
    offset = record?.end ?? offset + 1;
  }
  const valueCount = table.values().length;
  const notice = new StoreError(
    `recovered ${valueCount} values from ${path}, now named ${damagedName}, and skipped ` +
      `${discardedBytes} damaged bytes; check for missing, outdated and withdrawn values`,
    { details: { path, valueCount, discardedBytes } },
  );
  return { table, notice };
}

function supportedHeader(path: string, decoder: LogDecoder): Header | undefined {
  const header = decoder.header();
  if (header === undefined || header.version === formatVersion) return header;
  const { version } = header;
  throw new StoreError(
    `cannot open the store ${path}: it has format version ${version}, and this plexo reads ` +
      `version ${formatVersion}; upgrade plexo`,
    { details: { path, version } },
  );
}

function damageError(path: string, offset: number, reason: string): StoreError {
  return new StoreError(
    `cannot open the store ${path}: it is damaged at offset ${offset}, ${reason}. Restore a ` +
      `backup, or rename the file to ${recoverName} and start again to keep its intact records`,
    { details: { path, offset } },
  );
}
