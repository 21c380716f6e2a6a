/** One file of a recording. It is open only while it is read, since a recording may have thousands. */

import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { isFileNameLocked } from "../../io/file-name-lock.ts";
import { fileExists, LargeFile, peekAt, type ReadableFile } from "../../io/large-file.ts";
import { StoreError } from "../../util/errors.ts";
import { eventsOfRollup } from "../rollup/format.ts";
import { type BootStep, correctedChunk, correctedIndex } from "./boot-clock.ts";
import { type DecodedChunk, damageLoss, decodeChunk } from "./chunk-decoder.ts";
import { unpack, type Zstd } from "./compression.ts";
import { Contents } from "./contents.ts";
import { eventOfJson, list } from "./event-json.ts";
import {
  type ChunkPlace,
  checkStart,
  emptyIndex,
  type FileIndex,
  isDataWhole,
  readSummary,
  readTimes,
} from "./file-index.ts";
import { InferredOrder } from "./inferred-order.ts";
import { LateIndex } from "./late-index.ts";
import { names, opcodes, rollupWidthsMs } from "./layout.ts";
import { parsePartPath, partPath } from "./part-names.ts";
import { overlaps, pauseMsMax, rangeOf, setBackCountsOf } from "./periods.ts";
import { parseAttachment, RecordReader, unlessDamaged } from "./record-reader.ts";
import { Scan } from "./scan.ts";
import type { OpenRecordingOptions, RecordedFile, RollupChoice } from "./types.ts";

/** The index has times rounded to nanoseconds. */
const roundingMs = 0.001;
/** Holds the open part of a typical logger, which most reads want. */
const keptBytes = 8 * 1024 * 1024;

type Opening = "outlined" | "outlined-cut" | "indexed" | "scanned" | "live";

export interface PartChunk extends DecodedChunk {
  /** How often the clock was set back within the part before it. */
  readonly setBackCount: number;
}

export class Part {
  readonly file: RecordedFile;
  /** Undefined unless it has the name of a part. */
  readonly name: ReturnType<typeof parsePartPath>;
  readonly own: Contents;
  /** With the repeated events. */
  readonly all: Contents = new Contents();
  /** False for the first part of a run, and wherever the recorder has left events out before it. */
  readonly repeatsState: boolean;
  /** True if its recorder did not finish it, even if it has been completed since. */
  readonly wasCut: boolean;
  /** True if only its times are known. It cannot be read then. */
  readonly isOutline: boolean;
  /** True for the outline of a cut file, which does not tell whether it has late events. */
  readonly mayHideLate: boolean;
  /** True once a reader has found that the file is gone. */
  isDeleted = false;
  readonly #zstd: Zstd;
  /** Kept only if it took a scan. A summary is read again, so that memory holds one at a time. */
  readonly #scanned: FileIndex | undefined;
  readonly #identity: string;
  /** As in the file, without a correction. */
  readonly #startMs: number;
  #rollups: FileIndex["rollups"] | undefined;
  #bootStep: BootStep | undefined;

  private constructor(file: ReadableFile, zstd: Zstd, index: FileIndex, how: Opening) {
    const { isComplete, damageCount } = index;
    const isBeingWritten = how === "live" && damageCount === 0;
    const { path, byteCount } = file;
    this.file = { path, byteCount, isComplete, isBeingWritten, damageCount };
    this.name = parsePartPath(path);
    this.#identity = file.identity;
    this.own = index.own;
    this.all.merge(index.repeated);
    this.all.merge(index.own);
    this.#startMs = this.all.startMs;
    this.wasCut = !isComplete || index.wasCut === true;
    this.mayHideLate = how === "outlined-cut";
    this.isOutline = how === "outlined" || this.mayHideLate;
    this.repeatsState = this.isOutline || !index.repeated.isEmpty;
    this.#zstd = zstd;
    this.#rollups = how === "indexed" ? index.rollups : undefined;
    this.#scanned = how === "indexed" || this.isOutline ? undefined : index;
  }

  /** @throws {StoreError} */
  static async open(
    path: string,
    zstd: Zstd,
    { verify, signal }: OpenRecordingOptions,
    isNewest = false,
  ): Promise<Part> {
    const indexed = verify
      ? undefined
      : await peekAt(path, (file) => Part.#openIndexed(file, zstd));
    if (indexed !== undefined) return indexed;
    const file = await LargeFile.open(path);
    try {
      const reader = new RecordReader(file, signal);
      const start = await checkStart(reader);
      const summary = await readSummary(reader, zstd);
      if (summary === undefined) {
        const name = await lockNameOf(path);
        const how = name !== undefined && (await isFileNameLocked(name)) ? "live" : "scanned";
        const scan = new Scan(reader, zstd, isNewest ? keptBytes : 0);
        return new Part(file, zstd, await scan.run(start.offset), how);
      }
      const index = verify ? await verified(reader, zstd, summary) : summary;
      return new Part(file, zstd, index, index === summary ? "indexed" : "scanned");
    } finally {
      await file.close();
    }
  }

  /** A tenth of the cost of `open`. Undefined if the file is unreadable or has late events, or if its clock has jumped. */
  static outline(path: string, zstd: Zstd): Promise<Part | undefined> {
    return peekAt(path, async (file) => {
      const listed = await readTimes(file);
      if (listed?.hasLate) return undefined;
      const times = listed ?? (await new Scan(new RecordReader(file), zstd).times());
      const lengthMs = times ? times.lastMs - times.firstMs : 0;
      if (times === undefined || lengthMs <= 0 || lengthMs > pauseMsMax) return undefined;
      const index = { ...emptyIndex(), own: Contents.ofTimes(times), isComplete: true };
      return new Part(file, zstd, index, listed ? "outlined" : "outlined-cut");
    }).catch(() => undefined);
  }

  /** Reads only both ends, because a command opens every part of a log. */
  static async #openIndexed(file: ReadableFile, zstd: Zstd): Promise<Part | undefined> {
    const reader = new RecordReader(file, undefined, 1_024);
    await checkStart(reader);
    const index = await readSummary(reader, zstd, true);
    // An earlier version lists no periods. Its chunks show where the clock has jumped.
    const mayJump = index?.own.periods.some(({ firstMs, lastMs }) => lastMs - firstMs > pauseMsMax);
    return index === undefined || mayJump ? undefined : new Part(file, zstd, index, "indexed");
  }

  /** From now on, its events before the step have the times that the right clock would have given them. */
  async correct(step: BootStep): Promise<void> {
    if (this.#bootStep !== undefined) return;
    this.#bootStep = step;
    // Their buckets are aligned to the wrong clock.
    this.#rollups = undefined;
    this.own.correct(step);
    this.all.correct(step);
    if (this.own.late.isEmpty && this.repeatsState) return;
    // The index cannot just move, because a stream's times may have been right.
    const late = new LateIndex();
    for await (const { events, repeated } of this.chunksWhere((each) => each.isBehind === true)) {
      for (const event of events) if (!repeated.has(event)) late.add(event);
    }
    this.own.late.replaceBefore(step.timeMs, late);
  }

  /**
   * The chunks that the span needs. With `fromMs` they start at the last checkpoint before it, whose
   * events come first. A part that has been deleted gives one `loss`.
   */
  async *chunks(
    fromMs: number | undefined,
    toMs: number,
    toEnd = false,
  ): AsyncGenerator<PartChunk> {
    const file = await this.#openUnlessDeleted();
    if (file === undefined) {
      this.isDeleted = true;
      yield { events: this.#deleted(fromMs ?? 0, toMs), repeated: new Set(), setBackCount: 0 };
      return;
    }
    try {
      const reader = new RecordReader(file);
      const index = await this.#indexOf(file, reader);
      const { chunks, checkpoints } = this.#corrected(index);
      const setBackCounts = setBackCountsOf(chunks);
      const order = (await checkStart(reader)).hasOrder ? undefined : new InferredOrder();
      const span = { fromMs: (fromMs ?? 0) - roundingMs, toMs: toMs + roundingMs };
      const [first, last] = rangeOf(chunks, span);
      const firstOffset = chunks.slice(first).find(({ offset }) => offset)?.offset ?? Infinity;
      let start = 0;
      for (const { offset, timeMs } of fromMs === undefined ? [] : checkpoints.toReversed()) {
        const after = chunks.findLastIndex((chunk) => (chunk.offset ?? offset) < offset) + 1;
        if (offset > firstOffset || after > first) continue;
        const events = await this.#readCheckpoint(reader, index, offset, timeMs);
        if (events === undefined) continue;
        if (order) for (const event of events) order.complete(event);
        yield { events, repeated: new Set(), setBackCount: setBackCounts[after - 1] ?? 0 };
        start = after;
        break;
      }
      // A part that has been completed since it was opened can have more events.
      const hasGrown = index !== this.#scanned && !this.file.isComplete;
      for (const [at, place] of chunks.slice(start, toEnd ? undefined : last + 1).entries()) {
        const setBackCount = setBackCounts[start + at] ?? 0;
        const chunk = { ...(await this.#read(reader, index, place)), setBackCount };
        if (order) for (const event of chunk.events) order.complete(event);
        const end = hasGrown ? this.#endIn(chunk.events) : -1;
        yield end < 0 ? chunk : { ...chunk, events: chunk.events.slice(0, end) };
        if (end >= 0) return;
      }
    } finally {
      await file.close();
    }
  }

  get hasRollup(): boolean {
    return (this.#rollups?.size ?? 0) > 0;
  }

  /** The events of its widest usable rollup, which lack the repeated ones. Undefined if it has none. */
  async rollup({ accepts, hasExtremes }: RollupChoice): Promise<MonitorEvent[] | undefined> {
    const sentTimes = this.own.late.stretches.map(({ fromMs }) => fromMs);
    const times = { firstMs: Math.min(this.all.firstMs, ...sentTimes), lastMs: this.all.lastMs };
    for (const widthMs of rollupWidthsMs) {
      const offset = this.#rollups?.get(names.rollup + widthMs);
      if (offset === undefined || !accepts(widthMs, times)) continue;
      // If the file is gone or unreadable, `chunks` reports that.
      const events = await peekAt(this.file.path, async (file) => {
        const record = await new RecordReader(file, undefined, 8_192).record(offset);
        if (record === undefined || file.identity !== this.#identity) return undefined;
        const json = unpack(this.#zstd, parseAttachment(record.content).data);
        return eventsOfRollup(json, { widthMs, hasExtremes, messageCount: this.own.messageCount });
      }).catch(() => undefined);
      if (events !== undefined) return events;
    }
    return undefined;
  }

  /** Single chunks, without the state before them. A part that has been deleted gives none. */
  async *chunksWhere(isWanted: (place: ChunkPlace) => boolean): AsyncGenerator<PartChunk> {
    const file = await this.#openUnlessDeleted();
    if (file === undefined) return;
    try {
      const reader = new RecordReader(file);
      const index = await this.#indexOf(file, reader);
      const { chunks } = this.#corrected(index);
      const setBackCounts = setBackCountsOf(chunks);
      for (const [at, place] of chunks.entries()) {
        if (!isWanted(place)) continue;
        yield { ...(await this.#read(reader, index, place)), setBackCount: setBackCounts[at] ?? 0 };
      }
    } finally {
      await file.close();
    }
  }

  #corrected(index: FileIndex): FileIndex {
    return this.#bootStep === undefined ? index : correctedIndex(index, this.#bootStep);
  }

  async #read(reader: RecordReader, index: FileIndex, place: ChunkPlace): Promise<DecodedChunk> {
    const chunk = place.decoded ?? (await readChunk(reader, this.#zstd, index, place));
    if (chunk === undefined) return lostChunk(place);
    if (this.#bootStep === undefined) return chunk;
    return correctedChunk(chunk, this.#bootStep, place.isBehind);
  }

  #openUnlessDeleted(): Promise<LargeFile | undefined> {
    return LargeFile.open(this.file.path).catch(async (error: unknown) => {
      // A running recorder deletes its oldest parts. Any other file must not vanish unnoticed.
      if (!this.name || (await fileExists(this.file.path))) throw error;
      return undefined;
    });
  }

  /** The recorder may have completed or packed the part, which moves its chunks. */
  async #indexOf(file: LargeFile, reader: RecordReader): Promise<FileIndex> {
    const { path, byteCount } = this.file;
    const isSame = file.identity === this.#identity && file.byteCount >= byteCount;
    if (isSame && this.#scanned !== undefined) return this.#scanned;
    const index = await readSummary(reader, this.#zstd);
    if (index !== undefined) {
      const { startMs } = index.repeated.isEmpty ? index.own : index.repeated;
      const hasAll = index.own.messageCount >= this.own.messageCount;
      if (hasAll && (startMs === this.#startMs || this.all.isEmpty)) return index;
    }
    // Opening has not checked a long summary.
    if (isSame && file.byteCount === byteCount && index === undefined) {
      return new Scan(reader, this.#zstd).run((await checkStart(reader)).offset);
    }
    throw new StoreError(`${path} has changed since it was opened`, { details: { path } });
  }

  /** The index of the first event that was written after the part was opened; -1 if there is none. */
  #endIn(events: readonly MonitorEvent[]): number {
    const { periods } = this.all;
    return events.findIndex(
      ({ timeMs }) => !periods.some((each) => overlaps(each, { fromMs: timeMs, toMs: timeMs })),
    );
  }

  #deleted(fromMs: number, toMs: number): MonitorEvent[] {
    const period = this.all.periods.find((each) => overlaps(each, { fromMs, toMs }));
    const count = this.own.messageCount;
    if (period === undefined || count === 0) return [];
    const timeMs = Math.max(period.firstMs, fromMs);
    return [{ kind: "loss", timeMs, topic: undefined, count, reason: "deleted" }];
  }

  async #readCheckpoint(
    reader: RecordReader,
    { definitions }: FileIndex,
    offset: number,
    timeMs: number,
  ): Promise<MonitorEvent[] | undefined> {
    const record = await reader.record(offset);
    if (record === undefined) return undefined;
    return unlessDamaged(() => {
      const all = list(unpack(this.#zstd, parseAttachment(record.content).data));
      return all.flatMap((json) => eventOfJson(json, timeMs, definitions) ?? []);
    });
  }
}

/** The name that the recorder of a file locks. Undefined for a part that has a successor. */
export async function lockNameOf(path: string): Promise<string | undefined> {
  const part = parsePartPath(path);
  if (part && (await fileExists(partPath(part.stem, part.number + 1)))) return undefined;
  return `${part?.stem ?? path.replace(/\.mcap$/i, "")}.mcap`;
}

async function readChunk(
  reader: RecordReader,
  zstd: Zstd,
  { definitions }: FileIndex,
  { offset }: ChunkPlace,
): Promise<DecodedChunk | undefined> {
  const record = offset === undefined ? undefined : await reader.record(offset);
  if (record?.opcode !== opcodes.chunk) return undefined;
  return unlessDamaged(() => decodeChunk(zstd, record.content, definitions));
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
