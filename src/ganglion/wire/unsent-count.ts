/**
 * Counts the messages written to a connection that the operating system has not accepted yet. For
 * peers that send no confirmations, this is the best available loss count.
 */
export class UnsentCount {
  // The stream offsets at which messages end, oldest first. Offsets of sent messages are pruned.
  #ends: number[] = [];
  #written = 0;

  /** Records a message of `byteCount` bytes. `pendingBytes` is the number of bytes now unsent. */
  wrote(byteCount: number, pendingBytes: number): void {
    this.#written += byteCount;
    this.#ends.push(this.#written);
    const first = this.#ends[0];
    // Prune half of the offsets at once, so that each is copied only about once.
    if (first !== undefined && this.#written - first > 2 * pendingBytes + byteCount) {
      this.#ends = this.#ends.filter((end) => end > this.#written - pendingBytes);
    }
  }

  /** The number of messages with bytes among the last `unsentBytes`. */
  after(unsentBytes: number): number {
    return this.#ends.filter((end) => end > this.#written - unsentBytes).length;
  }
}
