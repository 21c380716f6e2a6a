/** Splits a byte stream into lines. A maximum line length bounds the memory. */
import { addAbortSignal, type Readable } from "node:stream";
import { CodecError, TransportError } from "plexo";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { decodeFileText } from "../../util/text/file-text.ts";

export interface Line {
  /** Counts from 1, empty lines included. */
  readonly number: number;
  /** Without the trailing LF or CRLF. */
  readonly text: string;
}

/** The longest accepted line: a quarter of the longest message on a pair. */
export const lineBytesMax: number = 16 * 1024 * 1024;

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/**
 * Reads the lines of a stream in UTF-8. Text after the last line feed is a line too.
 * @param signal Stops reading and destroys the stream. Its reason is thrown.
 * @throws {CodecError} if a line is too long or not UTF-8, or if only carriage returns end the lines.
 * @throws {TransportError} if the stream cannot be read.
 */
export async function* readLines(stream: Readable, signal: AbortSignal): AsyncGenerator<Line> {
  const splitter = new LineSplitter(lineBytesMax);
  for await (const chunk of readChunks(stream, signal)) yield* splitter.push(chunk);
  yield* splitter.end();
}

async function* readChunks(stream: Readable, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* addAbortSignal(signal, stream);
  } catch (cause) {
    signal.throwIfAborted();
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new TransportError(`standard input cannot be read: ${why}`, { cause });
  }
}

/** The splitting itself, without I/O. */
export class LineSplitter {
  readonly #bytesMax: number;
  // The current line is in the first `#held` bytes of a buffer that doubles. A list of chunks would
  // take a hundred times the length of the line if they arrive byte by byte.
  #buffer = new Uint8Array(0);
  #held = 0;
  #number = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Yields the lines that `chunk` completes, in order. Consume them all before the next call. */
  *push(chunk: Uint8Array): Generator<Line> {
    let start = 0;
    for (;;) {
      const end = chunk.indexOf(lineFeed, start);
      if (end === -1) break;
      yield this.#finish(chunk.subarray(start, end));
      start = end + 1;
    }
    this.#hold(chunk.subarray(start));
  }

  /** Yields the last line, if the stream does not end in a line feed. */
  *end(): Generator<Line> {
    if (this.#held === 0) return;
    const endsInReturn = this.#buffer[this.#held - 1] === carriageReturn;
    const line = this.#finish(new Uint8Array(0));
    // Carriage returns count as text unless the input ends in one: progress displays write them.
    if (endsInReturn && line.number === 1 && line.text.includes("\r")) {
      throw lineError(
        1,
        "its lines end in carriage returns alone; save it with line feeds, or convert it: tr '\\r' '\\n'",
      );
    }
    yield line;
  }

  #finish(rest: Uint8Array): Line {
    let bytes = rest;
    if (this.#held > 0) {
      this.#hold(rest);
      bytes = this.#buffer.subarray(0, this.#held);
      this.#held = 0;
    } else {
      this.#checkLength(rest.length);
    }
    this.#number += 1;
    return { number: this.#number, text: this.#textOf(bytes) };
  }

  #hold(bytes: Uint8Array): void {
    const byteCount = this.#held + bytes.length;
    this.#checkLength(byteCount);
    if (byteCount > this.#buffer.length) {
      const larger = new Uint8Array(Math.max(byteCount, this.#buffer.length * 2));
      larger.set(this.#buffer.subarray(0, this.#held));
      this.#buffer = larger;
    }
    this.#buffer.set(bytes, this.#held);
    this.#held = byteCount;
  }

  #checkLength(byteCount: number): void {
    if (byteCount <= this.#bytesMax) return;
    throw lineError(
      this.#number + 1,
      `it has more than ${this.#bytesMax} bytes, the longest accepted line`,
    );
  }

  #textOf(bytes: Uint8Array): string {
    try {
      const text = decodeFileText(bytes);
      return text.endsWith("\r") ? text.slice(0, -1) : text;
    } catch (cause) {
      throw lineError(this.#number, reasonOf(cause), cause);
    }
  }
}

/** The error for a line that cannot be sent, with the line's number. */
export function lineError(number: number, why: string, cause?: unknown): CodecError {
  return new CodecError(`line ${number}: ${why}`, {
    ...(cause === undefined ? {} : { cause }),
    details: { line: number },
  });
}
