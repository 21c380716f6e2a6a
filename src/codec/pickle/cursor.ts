/** Reads the arguments of a pickle's opcodes. Integers are little-endian. */
import { CodecError } from "../../util/errors.ts";
import { readUtf8 } from "../utf8.ts";

const newline = 0x0a;
const pieceBytes = 4_096;

export class Cursor {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  uint8(): number {
    return this.#view.getUint8(this.#skip(1));
  }

  uint16(): number {
    return this.#view.getUint16(this.#skip(2), true);
  }

  int32(): number {
    return this.#view.getInt32(this.#skip(4), true);
  }

  uint32(): number {
    return this.#view.getUint32(this.#skip(4), true);
  }

  /** Reads a size of eight bytes. A size beyond what a number can hold also exceeds the input. */
  uint64(): number {
    return this.uint32() + this.uint32() * 2 ** 32;
  }

  /** Floats are the only big-endian values. */
  double(): number {
    return this.#view.getFloat64(this.#skip(8));
  }

  /** Returns a copy. `slice` would return a view for a Buffer. */
  bytes(count: number): Uint8Array {
    const start = this.#skip(count);
    return new Uint8Array(this.#bytes.subarray(start, start + count));
  }

  utf8(count: number): string {
    const start = this.#skip(count);
    return readUtf8(this.#bytes.subarray(start, start + count), "keep");
  }

  /** Reads Latin-1 text up to the next newline. */
  line(): string {
    const end = this.#bytes.indexOf(newline, this.#at);
    if (end === -1) throw this.refusal("a line without an end");
    const line = this.latin1(end - this.#at);
    this.#at += 1;
    return line;
  }

  latin1(count: number): string {
    const start = this.#skip(count);
    let text = "";
    for (let at = start; at < start + count; at += pieceBytes) {
      const piece = this.#bytes.subarray(at, Math.min(at + pieceBytes, start + count));
      text += String.fromCharCode(...piece);
    }
    return text;
  }

  refusal(reason: string, details: object = {}): CodecError {
    return new CodecError(`pickle refused at byte ${this.#at}: ${reason}`, {
      details: { at: this.#at, reason, ...details },
    });
  }

  /** Skips `count` bytes, and returns their offset. */
  #skip(count: number): number {
    const start = this.#at;
    const left = this.#bytes.length - start;
    if (count > left) throw this.refusal(`it announces ${count} bytes where ${left} are left`);
    this.#at += count;
    return start;
  }
}
