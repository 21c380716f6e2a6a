/** One file of a recording. It is open only while it is read, since a recording may have thousands. */

import { LargeFile } from "../../../io/large-file.ts";
import { StoreError } from "../../../util/errors.ts";
import type { MonitorEvent } from "../../monitor/events.ts";
import { type DecodedChunk, damageLoss, decodeChunk } from "./chunk-decoder.ts";
import { unpack, type Zstd } from "./compression.ts";
import { Contents } from "./contents.ts";
import { eventOfJson, list } from "./event-json.ts";
import {
  type ChunkPlace,
  checkStart,
  type FileIndex,
  isDataWhole,
  readSummary,
} from "./file-index.ts";
import { opcodes } from "./layout.ts";
import { parseAttachment, RecordReader, unlessDamaged } from "./record-reader.ts";
import { Scan } from "./scan.ts";
import type { OpenRecordingOptions, RecordedFile } from "./types.ts";

/** The index has times rounded to nanoseconds. */
const roundingMs = 0.001;

export class Part {
  readonly file: RecordedFile;
  readonly own: Contents;
  /** With the repeated events. */
  readonly all: Contents = new Contents();
  /** False for the first part of a run, and wherever the recorder has left events out before it. */
  readonly repeatsState: boolean;
  readonly #zstd: Zstd;
  /** Kept only if it took a scan. A summary is read again, so that memory holds one at a time. */
  readonly #scanned: FileIndex | undefined;

  private constructor(file: LargeFile, zstd: Zstd, index: FileIndex, isScanned: boolean) {
    const { isComplete, damageCount } = index;
    this.file = { path: file.path, byteCount: file.byteCount, isComplete, damageCount };
    this.own = index.own;
    this.all.merge(index.repeated);
    this.all.merge(index.own);
    this.repeatsState = !index.repeated.isEmpty;
    this.#zstd = zstd;
    this.#scanned = isScanned ? index : undefined;
  }

  /** @throws {StoreError} */
  static async open(
    path: string,
    zstd: Zstd,
    { verify, signal }: OpenRecordingOptions,
  ): Promise<Part> {
    const file = await LargeFile.open(path);
    try {
      const reader = new RecordReader(file, signal);
      const start = await checkStart(reader);
      const summary = await readSummary(reader, zstd);
      if (summary === undefined) {
        return new Part(file, zstd, await new Scan(reader, zstd).run(start), true);
      }
      const index = verify ? await verified(reader, zstd, summary) : summary;
      return new Part(file, zstd, index, index !== summary);
    } finally {
      await file.close();
    }
  }

  /**
   * The chunks that begin up to `toMs`. With `fromMs` they start at the last checkpoint before that
   * time, whose events come first.
   */
  async *chunks(fromMs: number | undefined, toMs: number): AsyncGenerator<DecodedChunk> {
    const file = await LargeFile.open(this.file.path);
    try {
      const reader = new RecordReader(file);
      const index = this.#scanned ?? (await readSummary(reader, this.#zstd));
      if (index === undefined || file.byteCount < this.file.byteCount) {
        const { path } = file;
        throw new StoreError(`${path} has changed since it was opened`, { details: { path } });
      }
      let start = 0;
      const earlier = index.checkpoints.filter(({ timeMs }) => timeMs + roundingMs < (fromMs ?? 0));
      for (const { offset, timeMs } of earlier.reverse()) {
        const events = await this.#readCheckpoint(reader, offset, timeMs);
        if (events === undefined) continue;
        yield { events, repeated: new Set() };
        start = index.chunks.findLastIndex((chunk) => (chunk.offset ?? offset) < offset) + 1;
        break;
      }
      for (const place of index.chunks.slice(start)) {
        if (place.firstMs - roundingMs > toMs) return;
        yield (await readChunk(reader, this.#zstd, index, place)) ?? lostChunk(place);
      }
    } finally {
      await file.close();
    }
  }

  async #readCheckpoint(
    reader: RecordReader,
    offset: number,
    timeMs: number,
  ): Promise<MonitorEvent[] | undefined> {
    const record = await reader.record(offset);
    if (record === undefined) return undefined;
    return unlessDamaged(() => {
      const all = list(unpack(this.#zstd, parseAttachment(record.content).data));
      return all.flatMap((json) => eventOfJson(json, timeMs) ?? []);
    });
  }
}

async function readChunk(
  reader: RecordReader,
  zstd: Zstd,
  { channels }: FileIndex,
  { offset }: ChunkPlace,
): Promise<DecodedChunk | undefined> {
  const record = offset === undefined ? undefined : await reader.record(offset);
  if (record?.opcode !== opcodes.chunk) return undefined;
  return unlessDamaged(() => decodeChunk(zstd, record.content, channels));
}

function lostChunk({ firstMs, eventCount }: ChunkPlace): DecodedChunk {
  return { events: [damageLoss(firstMs, eventCount)], repeated: new Set() };
}

/** Returns `summary` if the file is whole, and otherwise an index of what can be read. */
async function verified(reader: RecordReader, zstd: Zstd, summary: FileIndex): Promise<FileIndex> {
  const index = { ...summary, own: new Contents(), repeated: new Contents(), isComplete: false };
  for (const place of summary.chunks) {
    const chunk = await readChunk(reader, zstd, summary, place);
    if (chunk === undefined) index.damageCount += 1;
    const { events, repeated } = chunk ?? lostChunk(place);
    for (const event of events) (repeated.has(event) ? index.repeated : index.own).add(event);
  }
  if (index.damageCount === 0 && !(await isDataWhole(reader))) index.damageCount = 1;
  return index.damageCount === 0 ? summary : index;
}
