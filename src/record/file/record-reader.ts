/** Reads the records of a file by offset, through a buffer. */
import type { ReadableFile } from "../../io/large-file.ts";
import { Fields, getUint64, viewOf } from "./bytes.ts";
import { prefixBytes, recordBytesMax } from "./layout.ts";

export interface FileRecord {
  readonly opcode: number;
  readonly content: Uint8Array;
  /** The offset of the next record. */
  readonly end: number;
}

export class RecordReader {
  readonly #file: ReadableFile;
  readonly #bufferBytes: number;
  readonly #signal: AbortSignal | undefined;
  #buffer: Uint8Array = new Uint8Array();
  #bufferOffset = 0;

  constructor(file: ReadableFile, signal?: AbortSignal, bufferBytes: number = 512 * 1024) {
    this.#bufferBytes = bufferBytes;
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
    const buffered = this.#buffered(offset, byteCount);
    if (buffered !== undefined) return buffered;
    this.#signal?.throwIfAborted();
    this.#buffer = await this.#file.read(offset, Math.max(byteCount, this.#bufferBytes));
    this.#bufferOffset = offset;
    return this.#buffer.subarray(0, byteCount);
  }

  /** Undefined if the record exceeds the file, or the limit for records. */
  async record(offset: number): Promise<FileRecord | undefined> {
    const prefix = this.#buffered(offset, prefixBytes) ?? (await this.bytes(offset, prefixBytes));
    if (prefix.length < prefixBytes) return undefined;
    const length = getUint64(viewOf(prefix), 1);
    const end = offset + prefixBytes + length;
    if (length > recordBytesMax || end > this.byteCount) return undefined;
    // With its prefix, so that a scan finds that in the buffer.
    const content =
      this.#buffered(offset + prefixBytes, length) ??
      (await this.bytes(offset, end - offset)).subarray(prefixBytes);
    return { opcode: prefix[0] ?? 0, content, end };
  }

  #buffered(offset: number, byteCount: number): Uint8Array | undefined {
    const at = offset - this.#bufferOffset;
    const end = at + Math.max(0, Math.min(byteCount, this.byteCount - offset));
    return at >= 0 && end <= this.#buffer.length ? this.#buffer.subarray(at, end) : undefined;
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
