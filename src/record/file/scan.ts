/** Indexes a file by decoding all of it. It may be cut or damaged anywhere. */
import { asBuffer } from "../../io/node-buffer.ts";
import { getTime, getUint64, viewOf } from "./bytes.ts";
import { type DecodedChunk, damageLoss, decodeChunk } from "./chunk-decoder.ts";
import type { Zstd } from "./compression.ts";
import { emptyIndex, type FileIndex } from "./file-index.ts";
import { magic, names, opcodes, prefixBytes } from "./layout.ts";
import {
  type FileRecord,
  parseAttachment,
  type RecordReader,
  unlessDamaged,
} from "./record-reader.ts";
import type { RecordedPeriod } from "./types.ts";

/** The compression field of a chunk, by which the scan finds the next chunk after damage. */
const chunkMark = Uint8Array.of(4, 0, 0, 0, 0x7a, 0x73, 0x74, 0x64);
const chunkMarkAt = prefixBytes + 28;
const chunkHeaderBytes = chunkMarkAt + chunkMark.length + 8;
const searchBytes = 256 * 1024;

export class Scan {
  readonly #reader: RecordReader;
  readonly #zstd: Zstd;
  readonly #index = emptyIndex();
  #keptBytes: number;
  #lastMs = 0;
  /** Defined from a damaged place until the next whole chunk: the events known to be lost. */
  #lostCount: number | undefined;

  /** @param keptBytes The memory for decoded chunks, which saves decoding them again. */
  constructor(reader: RecordReader, zstd: Zstd, keptBytes = 0) {
    this.#keptBytes = keptBytes;
    this.#reader = reader;
    this.#zstd = zstd;
  }

  async run(start: number): Promise<FileIndex> {
    const { byteCount } = this.#reader;
    // The end of the last chunk. A wrong length after it may have skipped further chunks.
    let searchFrom = start;
    for (let at = start; at < byteCount; ) {
      const record = await this.#reader.record(at);
      if (record?.opcode === opcodes.dataEnd && record.content.length === 4) {
        if ((await this.#findChunk(searchFrom)) === undefined) break;
      } else if (record !== undefined && (await this.#take(record, at))) {
        if (record.opcode === opcodes.chunk) searchFrom = record.end;
        at = record.end;
        continue;
      }
      const next = await this.#findChunk(searchFrom);
      if (next === undefined) {
        if (record !== undefined || (await this.#hasEnd(at))) this.#lostCount ??= 0;
        break;
      }
      this.#lostCount ??= 0;
      searchFrom = next + 1;
      at = next;
    }
    this.#endDamage(this.#lastMs);
    return this.#index;
  }

  /**
   * From the first chunk and the last, which suffices for a part: a recorder begins another when its
   * clock is set back. Undefined if it finds no chunk.
   */
  async times(): Promise<RecordedPeriod | undefined> {
    const first = await this.#findChunk(0);
    let last: number | undefined;
    for (let bytes = 4_096; last === undefined && bytes <= 16 * 2 ** 20; bytes *= 8) {
      let next = await this.#findChunk(Math.max(0, this.#reader.byteCount - bytes));
      for (; next !== undefined; next = await this.#findChunk(next + 1)) last = next;
    }
    if (first === undefined || last === undefined) return undefined;
    const timeAt = async (at: number) => getTime(viewOf(await this.#reader.bytes(at, 8)), 0);
    const firstMs = await timeAt(first + prefixBytes);
    return { firstMs, lastMs: await timeAt(last + prefixBytes + 8) };
  }

  /** @returns False if the record cannot be one of ours. */
  async #take({ opcode, content }: FileRecord, offset: number): Promise<boolean> {
    if (opcode === opcodes.chunk) {
      if (!(await this.#isChunkAt(offset))) return false;
      const chunk = unlessDamaged(() => decodeChunk(this.#zstd, content, this.#index.definitions));
      if (chunk === undefined || !this.#addChunk(chunk, offset)) this.#lostCount ??= 0;
    } else if (opcode === opcodes.messageIndex) {
      if (content.length < 6 || viewOf(content).getUint32(2, true) !== content.length - 6) {
        return false;
      }
      if (this.#lostCount !== undefined) this.#lostCount += Math.floor(content.length / 16);
    } else if (opcode === opcodes.channel) {
      unlessDamaged(() => this.#index.definitions.add(opcode, content, false));
    } else if (opcode === opcodes.attachment) {
      const name = unlessDamaged(() => parseAttachment(content).name);
      if (name === undefined) return false;
      if (name === names.checkpoint && this.#lostCount === undefined) {
        this.#index.checkpoints.push({ offset, timeMs: this.#lastMs });
      }
    } else if (opcode !== opcodes.schema || (await this.#isChunkAt(offset, opcode))) return false;
    else unlessDamaged(() => this.#index.definitions.add(opcode, content));
    return true;
  }

  #addChunk(chunk: DecodedChunk, offset: number): boolean {
    const { events, repeated } = chunk;
    const firstMs = events[0]?.timeMs ?? this.#lastMs;
    // The chunk that reports a step may be the damaged one.
    const mayStep = events[0]?.clockStepMs !== undefined || this.#lostCount !== undefined;
    if (firstMs < this.#lastMs && !mayStep) return false;
    this.#endDamage(firstMs);
    this.#lastMs = events.at(-1)?.timeMs ?? firstMs;
    for (const event of events) {
      this.#keptBytes -= 500 + (event.kind === "message" ? event.payload.length : 0);
      (repeated.size > 0 && repeated.has(event) ? this.#index.repeated : this.#index.own).add(
        event,
      );
    }
    const [lastMs, decoded] = [this.#lastMs, this.#keptBytes > 0 ? chunk : undefined];
    this.#index.chunks.push({ offset, firstMs, lastMs, eventCount: events.length, decoded });
    return true;
  }

  #endDamage(lastMs: number): void {
    const eventCount = this.#lostCount;
    if (eventCount === undefined) return;
    this.#lostCount = undefined;
    const { chunks, own } = this.#index;
    const firstMs = chunks.length === 0 ? lastMs : this.#lastMs;
    this.#index.damageCount += 1;
    chunks.push({ offset: undefined, firstMs, lastMs: Math.max(firstMs, lastMs), eventCount });
    own.add(damageLoss(firstMs, eventCount));
  }

  /** Whether the two lengths of a chunk agree, and the file has all of it. */
  async #isChunkAt(offset: number, opcode: number = opcodes.chunk): Promise<boolean> {
    const header = await this.#reader.bytes(offset, chunkHeaderBytes);
    if (header.length < chunkHeaderBytes || header[0] !== opcode) return false;
    const length = prefixBytes + getUint64(viewOf(header), 1);
    const recordsBytes = getUint64(viewOf(header), chunkHeaderBytes - 8);
    return length === chunkHeaderBytes + recordsBytes && offset + length <= this.#reader.byteCount;
  }

  async #findChunk(from: number): Promise<number | undefined> {
    for (let start = from + chunkMarkAt; start < this.#reader.byteCount; start += searchBytes) {
      const bytes = asBuffer(await this.#reader.bytes(start, searchBytes + chunkMark.length - 1));
      for (let at = bytes.indexOf(chunkMark); at >= 0; at = bytes.indexOf(chunkMark, at + 1)) {
        if (await this.#isChunkAt(start + at - chunkMarkAt)) return start + at - chunkMarkAt;
      }
    }
    return undefined;
  }

  /** Whether the record at `offset`, which exceeds the file, is damaged rather than cut. */
  async #hasEnd(offset: number): Promise<boolean> {
    const end = await this.#reader.bytes(this.#reader.byteCount - magic.length, magic.length);
    if (magic.every((byte, at) => byte === end[at])) return true;
    const header = await this.#reader.bytes(offset, chunkHeaderBytes);
    if (header.length < chunkHeaderBytes || header[0] !== opcodes.chunk) return false;
    const recordsBytes = getUint64(viewOf(header), chunkHeaderBytes - 8);
    return prefixBytes + getUint64(viewOf(header), 1) !== chunkHeaderBytes + recordsBytes;
  }
}
