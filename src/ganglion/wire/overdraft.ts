/** Limits the unconfirmed bytes that a link has sent although it was full; see `Outbox.advance`. */

/**
 * More than a full connection holds, so that all its messages can be replaced one by one. The peer
 * can still read that far ahead for replies.
 */
const bytesMax = 16 * 1024 * 1024;

export class Overdraft {
  /** `sentCount` is the link's count of sent messages after the batch. */
  readonly #batches: { readonly sentCount: number; readonly byteCount: number }[] = [];
  #byteCount = 0;

  /** @param pendingBytes What waits in the send buffer, whatever the peer claims to have read. */
  roomBytes(pendingBytes: number): number {
    return bytesMax - Math.max(this.#byteCount, pendingBytes);
  }

  add(sentCount: number, byteCount: number): void {
    if (byteCount === 0) return;
    this.#batches.push({ sentCount, byteCount });
    this.#byteCount += byteCount;
  }

  /** The peer has confirmed this many messages in all. */
  confirm(count: number): void {
    while (this.#batches[0] !== undefined && this.#batches[0].sentCount <= count) {
      this.#byteCount -= this.#batches[0].byteCount;
      this.#batches.shift();
    }
  }
}
