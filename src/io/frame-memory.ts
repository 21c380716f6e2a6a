/**
 * Reuses the memory of a long frame once the operating system has taken it. New memory for each frame
 * costs more than sending it, in page faults and garbage collections.
 */

const reusedBytesMin = 4_096;
const reusedBytesMax = 1_048_576;

export class FrameMemory {
  #spare: Uint8Array | undefined;

  /** Returns memory for one frame. It may hold the bytes of an earlier frame, so fill all of it. */
  take(length: number): Uint8Array {
    const spare = this.#spare;
    // A short frame that waits in a socket must not keep a long buffer in memory.
    if (spare === undefined || spare.length < length || spare.length > 2 * length)
      return new Uint8Array(length);
    this.#spare = undefined;
    return spare.subarray(0, length);
  }

  /** @param frame From `take`. Nothing may refer to it any longer. */
  release({ buffer }: Uint8Array): void {
    if (buffer.byteLength >= reusedBytesMin && buffer.byteLength <= reusedBytesMax)
      this.#spare = new Uint8Array(buffer);
  }
}
