/** Finds out what a file contains and where, from its summary or else by reading all of it. */

import type { ReadableFile } from "../../io/large-file.ts";
import { StoreError } from "../../util/errors.ts";
import { Fields, getTime, getUint64, viewOf } from "./bytes.ts";
import { type DecodedChunk, decodeChunk } from "./chunk-decoder.ts";
import { addToCrc, unpack, type Zstd } from "./compression.ts";
import { Contents } from "./contents.ts";
import { Definitions } from "./definitions.ts";
import { object } from "./event-json.ts";
import { footerBytes, formatVersion, magic, names, opcodes, prefixBytes } from "./layout.ts";
import { pauseMsMax } from "./periods.ts";
import { parseAttachment, type RecordReader, unlessDamaged } from "./record-reader.ts";
import type { RecordedPeriod } from "./types.ts";

/** Has the summary and the contents of a typical packed part. */
const tailBytes = 12 * 1024;

export interface ChunkPlace {
  /** Undefined for a stretch of the file that is known to be damaged. */
  readonly offset: number | undefined;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly eventCount: number;
  /** True if its events still need the correction of a boot clock. */
  readonly isBehind?: boolean;
  /** If a scan has kept it. */
  readonly decoded?: DecodedChunk | undefined;
}

export interface FileIndex {
  readonly definitions: Definitions;
  readonly chunks: ChunkPlace[];
  /** Each has the moment after the chunks that precede it in the file. */
  readonly checkpoints: { readonly offset: number; readonly timeMs: number }[];
  /** Their offsets, by the names of their attachments. */
  readonly rollups: Map<string, number>;
  readonly own: Contents;
  readonly repeated: Contents;
  isComplete: boolean;
  /** True if the file is the completed copy of a cut one. */
  wasCut?: boolean;
  damageCount: number;
}

export function emptyIndex(): FileIndex {
  const contents = { own: new Contents(), repeated: new Contents() };
  const places = { definitions: new Definitions(), chunks: [], checkpoints: [] };
  return { ...places, ...contents, rollups: new Map(), isComplete: false, damageCount: 0 };
}

export interface FileStart {
  /** Of the first record after plexo's metadata; the size of the file if it is cut before that. */
  readonly offset: number;
  /** False if its writer did not record the order of kept values. */
  readonly hasOrder: boolean;
}

/** @throws {StoreError} if the file is not a recording of plexo, or has a later format. */
export async function checkStart(reader: RecordReader): Promise<FileStart> {
  const { path, byteCount } = reader;
  const refuse = (problem: string): StoreError => {
    return new StoreError(`${path} ${problem}`, { details: { path } });
  };
  const start = await reader.bytes(0, magic.length);
  if (!start.every((byte, at) => byte === magic[at])) throw refuse("is not an MCAP file");
  const header = await reader.record(magic.length);
  const metadata = header && (await reader.record(header.end));
  const library = unlessDamaged(() => {
    const fields = new Fields(header?.content ?? new Uint8Array());
    fields.string();
    return fields.string();
  });
  const mayBeOurs = header === undefined || library?.startsWith("plexo ") === true;
  if (metadata === undefined && mayBeOurs && byteCount < 128)
    return { offset: byteCount, hasOrder: true };
  const entries = unlessDamaged(() => {
    if (metadata?.opcode !== opcodes.metadata) return undefined;
    const fields = new Fields(metadata.content);
    return fields.string() === names.metadata ? fields.map() : undefined;
  });
  const version = entries?.get("formatVersion");
  if (metadata === undefined || version === undefined || !/^\d{1,9}$/.test(version)) {
    throw refuse("is an MCAP file, but plexo did not write it, or its first bytes are damaged");
  }
  if (Number(version) > formatVersion) {
    throw refuse(
      `has format version ${version}, and this plexo reads up to ${formatVersion}; update plexo`,
    );
  }
  return { offset: metadata.end, hasOrder: entries?.has(names.hasOrder) === true };
}

/**
 * Undefined if the file has no summary, or a damaged one.
 * @param isBrief Leaves out channels and chunks, and checks only a short summary for damage.
 */
export async function readSummary(
  reader: RecordReader,
  zstd: Zstd,
  isBrief = false,
): Promise<FileIndex | undefined> {
  const footerAt = reader.byteCount - footerBytes;
  if (footerAt < magic.length) return undefined;
  const tail = await reader.bytes(Math.max(0, reader.byteCount - tailBytes), tailBytes);
  const footer = tail.subarray(-footerBytes);
  const hasMagic = magic.every((byte, at) => byte === footer[footerBytes - magic.length + at]);
  if (footer[0] !== opcodes.footer || !hasMagic) return undefined;
  const start = getUint64(viewOf(footer), 9);
  if (start > footerAt) return undefined;
  if (!isBrief || footerAt - start < tailBytes) {
    const crc = await crcOf(reader, start, footerAt + 25);
    if (crc !== viewOf(footer).getUint32(25, true)) return undefined;
  }
  const index = emptyIndex();
  let contentsAt = reader.byteCount;
  const [from, to] = isBrief ? groupOf(opcodes.attachmentIndex, tail) : [start, footerAt];
  for (let at = from; at < Math.min(to, footerAt); ) {
    const record = await reader.record(at);
    if (record === undefined) return undefined;
    const isValid = unlessDamaged(() => {
      const fields = new Fields(record.content);
      index.definitions.add(record.opcode, record.content);
      if (record.opcode === opcodes.chunkIndex) index.chunks.push(parseChunkIndex(fields));
      else if (record.opcode === opcodes.attachmentIndex) {
        const [offset, , timeMs] = [fields.uint64(), fields.uint64(), fields.timeMs()];
        fields.bytes(16);
        const name = fields.string();
        if (name === names.checkpoint) index.checkpoints.push({ offset, timeMs });
        else if (name === names.contents) contentsAt = offset;
        else if (name.startsWith(names.rollup)) index.rollups.set(name, offset);
      }
      return true;
    });
    if (isValid === undefined) return undefined;
    at = record.end;
  }
  const times = await timesAroundJumps(reader, zstd, index);
  const attachment = await reader.record(contentsAt);
  return unlessDamaged(() => {
    const json = object(unpack(zstd, parseAttachment(attachment?.content ?? magic).data));
    const own = Contents.fromJson(json["own"], times);
    index.wasCut = json["wasCut"] === true;
    return { ...index, own, repeated: Contents.fromJson(json["repeated"]), isComplete: true };
  });
}

/** The first and the last time of each chunk, and all of a chunk within which the clock has jumped. */
async function timesAroundJumps(
  reader: RecordReader,
  zstd: Zstd,
  index: FileIndex,
): Promise<number[]> {
  const times: number[] = [];
  for (const { offset = 0, firstMs, lastMs } of index.chunks) {
    times.push(firstMs);
    const record = lastMs - firstMs > pauseMsMax ? await reader.record(offset) : undefined;
    const chunk =
      record && unlessDamaged(() => decodeChunk(zstd, record.content, index.definitions));
    for (const { timeMs } of chunk?.events ?? []) times.push(timeMs);
    times.push(lastMs);
  }
  return times;
}

/** The earliest and the latest time, from MCAP's statistics, unchecked. Undefined if there are none. */
export async function readTimes(
  file: ReadableFile,
): Promise<(RecordedPeriod & { readonly hasLate: boolean }) | undefined> {
  const tail = await file.read(Math.max(0, file.byteCount - 256), 256);
  if (!magic.every((byte, at) => byte === tail.at(at - magic.length))) return undefined;
  const record = await file.read(groupOf(opcodes.statistics, tail)[0], prefixBytes + 42);
  if (record[0] !== opcodes.statistics || record.length < prefixBytes + 42) return undefined;
  const view = viewOf(record);
  const hasLate = groupOf(opcodes.late, tail)[0] > 0;
  return {
    firstMs: getTime(view, prefixBytes + 26),
    lastMs: getTime(view, prefixBytes + 34),
    hasLate,
  };
}

/** Where the summary's records of one kind start and end, by the offsets that precede the footer. */
function groupOf(opcode: number, tail: Uint8Array): [number, number] {
  const view = viewOf(tail);
  const bytes = prefixBytes + 17;
  for (
    let at = tail.length - footerBytes - bytes;
    tail[at] === opcodes.summaryOffset;
    at -= bytes
  ) {
    if (tail[at + prefixBytes] !== opcode) continue;
    const start = getUint64(view, at + prefixBytes + 1);
    return [start, start + getUint64(view, at + prefixBytes + 9)];
  }
  return [0, 0];
}

/** Checks the CRC of all that precedes a valid summary. It also covers what only other tools read. */
export async function isDataWhole(reader: RecordReader): Promise<boolean> {
  const footer = await reader.bytes(reader.byteCount - footerBytes, footerBytes);
  const endAt = Math.max(0, getUint64(viewOf(footer), 9) - 13);
  const end = await reader.record(endAt);
  if (end?.opcode !== opcodes.dataEnd || end.content.length !== 4) return false;
  return viewOf(end.content).getUint32(0, true) === (await crcOf(reader, 0, endAt));
}

async function crcOf(reader: RecordReader, start: number, end: number): Promise<number> {
  let crc = 0;
  for (let at = start; at < end; at += 2 ** 18) {
    crc = addToCrc(crc, await reader.bytes(at, Math.min(2 ** 18, end - at)));
  }
  return crc;
}

function parseChunkIndex(fields: Fields): ChunkPlace {
  const [firstMs, lastMs, offset] = [fields.timeMs(), fields.timeMs(), fields.uint64()];
  fields.uint64();
  const channelCount = fields.bytes(fields.uint32()).length / 10;
  // A message index has 15 bytes, and 16 for each message.
  const eventCount = Math.floor((fields.uint64() - 15 * channelCount) / 16);
  return { offset, firstMs, lastMs, eventCount };
}
