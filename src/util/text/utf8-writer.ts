/** A UTF-8 encoder that is fast for strings of a few hundred bytes. */

/**
 * For a short string, allocation costs more than encoding (Node 20, 100 bytes: 0.4 of 0.55 µs). So
 * short strings share a slab, as in `Buffer.from`.
 */
const slabBytes = 16_384;
/** A string that may need more bytes gets its own buffer, so that retaining it retains no slab. */
const cutBytesMax = 4_096;

// Declared here, because the protocols import this file, and compile without the types of a platform.
declare const TextEncoder: new () => {
  encode(text: string): Uint8Array<ArrayBuffer>;
  encodeInto(text: string, bytes: Uint8Array): { readonly written: number };
};

const encoder = new TextEncoder();

/** Slab memory is never reused, so returned bytes never change. */
export class Utf8Writer {
  #slab = new Uint8Array(0);
  #offset = 0;

  /**
   * Encodes `text`; a lone surrogate becomes U+FFFD. The result may be a view into a larger buffer,
   * so pass on the view, never its `buffer`.
   */
  write(text: string): Uint8Array {
    const bytesMax = text.length * 3;
    if (bytesMax > cutBytesMax) return encoder.encode(text);
    // Also true if user code has transferred the slab's buffer: its length is then 0.
    if (this.#offset + bytesMax > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes);
      this.#offset = 0;
    }
    const { written } = encoder.encodeInto(text, this.#slab.subarray(this.#offset));
    const end = this.#offset + written;
    const bytes = this.#slab.subarray(this.#offset, end);
    this.#offset = end;
    return bytes;
  }
}
