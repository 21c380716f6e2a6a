/** Reads the records of a file by offset, through a buffer. */
import type { LargeFile } from "../../../io/large-file.ts";
import { Fields, getUint64, viewOf } from "./bytes.ts";
import { prefixBytes, recordBytesMax } from "./layout.ts";

const bufferBytes = 512 * 1024;

export interface FileRecord {
  readonly opcode: number;
  readonly content: Uint8Array;
  /** The offset of the next record. */
  readonly end: number;
}

export class RecordReader {
  readonly #file: LargeFile;
  readonly #signal: AbortSignal | undefined;
  #buffer: Uint8Array = new Uint8Array();
  #bufferOffset = 0;

  constructor(file: LargeFile, signal?: AbortSignal) {
    this.#signal = signal;
    this.#file = file;
  }

  get path(): string {
    return this.#file.path;
  }

  get byteCount(): number {
    return this.#file.byteCount;
  }

  /** Gives fewer bytes at the end of the file. They stay valid. */
  async bytes(offset: number, byteCount: number): Promise<Uint8Array> {
    const at = offset - this.#bufferOffset;
    const wanted = Math.max(0, Math.min(byteCount, this.byteCount - offset));
    if (at >= 0 && at + wanted <= this.#buffer.length)
      return this.#buffer.subarray(at, at + wanted);
    this.#signal?.throwIfAborted();
    this.#buffer = await this.#file.read(offset, Math.max(byteCount, bufferBytes));
    this.#bufferOffset = offset;
    return this.#buffer.subarray(0, byteCount);
  }

  /** Undefined if the record exceeds the file, or the limit for records. */
  async record(offset: number): Promise<FileRecord | undefined> {
    const prefix = await this.bytes(offset, prefixBytes);
    if (prefix.length < prefixBytes) return undefined;
    const length = getUint64(viewOf(prefix), 1);
    const end = offset + prefixBytes + length;
    if (length > recordBytesMax || end > this.byteCount) return undefined;
    return { opcode: prefix[0] ?? 0, content: await this.bytes(offset + prefixBytes, length), end };
  }
}

/** @throws {RangeError} if the record is malformed. */
export function parseAttachment(content: Uint8Array): { name: string; data: Uint8Array } {
  const fields = new Fields(content);
  fields.bytes(16);
  const name = fields.string();
  fields.string();
  return { name, data: fields.bytes(fields.uint64()) };
}

/** Undefined if `parse` throws. Bytes from a file can fail in any way, and each means damage. */
export function unlessDamaged<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
