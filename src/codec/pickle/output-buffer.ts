/**
 * The output buffer for pickles. Each message is a slice of a shared slab, because an allocation
 * would cost more than encoding a short message. No byte is reused.
 */

const slabBytes = 16_384;
const encoder = new TextEncoder();

export class Output {
  #slab = new Uint8Array(slabBytes);
  #view = new DataView(this.#slab.buffer);
  #start = 0;
  #end = 0;

  /** An opcode, and an argument of one byte. */
  uint8(...bytes: readonly number[]): void {
    let at = this.#extend(bytes.length);
    for (const byte of bytes) this.#slab[at++] = byte;
  }

  uint16(integer: number): void {
    const at = this.#extend(2);
    this.#view.setUint16(at, integer, true);
  }

  int32(integer: number): void {
    const at = this.#extend(4);
    this.#view.setInt32(at, integer, true);
  }

  double(double: number): void {
    const at = this.#extend(8);
    this.#view.setFloat64(at, double);
  }

  bytes(bytes: Uint8Array): void {
    const at = this.#extend(bytes.length);
    this.#slab.set(bytes, at);
  }

  /**
   * Writes the short or long opcode, the length in one or four bytes, and the text.
   * @returns How many bytes the text has.
   */
  text(text: string, shortOpcode: number, longOpcode: number): number {
    // A unit has three bytes at most.
    const isShort = text.length * 3 <= 0xff;
    const headBytes = isShort ? 2 : 5;
    const at = this.#extend(headBytes + text.length * 3);
    const { written } = encoder.encodeInto(text, this.#slab.subarray(at + headBytes));
    this.#slab[at] = isShort ? shortOpcode : longOpcode;
    if (isShort) this.#slab[at + 1] = written;
    else this.#view.setUint32(at + 1, written, true);
    this.#end = at + headBytes + written;
    return written;
  }

  /** Starts a pickle, and discards an unfinished one. */
  begin(): void {
    // A large slab is not reused, because keeping a short message would keep all of it in memory.
    if (this.#slab.length > slabBytes) this.#move(new Uint8Array(slabBytes));
    this.#end = this.#start;
  }

  /** What was written since `begin`. */
  take(): Uint8Array {
    const bytes = this.#slab.subarray(this.#start, this.#end);
    this.#start = this.#end;
    return bytes;
  }

  /** Reserves `count` more bytes, and returns their offset. */
  #extend(count: number): number {
    if (this.#end + count > this.#slab.length) {
      const written = this.#slab.subarray(this.#start, this.#end);
      // Twice the size, so that a long pickle is not copied often.
      const slab = new Uint8Array(Math.max(slabBytes, 2 * (written.length + count)));
      slab.set(written);
      this.#move(slab);
      this.#end = written.length;
    }
    const at = this.#end;
    this.#end += count;
    return at;
  }

  #move(slab: Uint8Array<ArrayBuffer>): void {
    this.#slab = slab;
    this.#view = new DataView(slab.buffer);
    this.#start = 0;
  }
}
