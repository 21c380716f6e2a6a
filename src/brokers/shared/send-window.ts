/**
 * Limits the bytes that were passed to the client library and that the server has not confirmed.
 *
 * The library accepts any number of messages, and loses them when the connection breaks. A server
 * answers PINGs in order, so a PONG confirms everything sent before its PING.
 */

/** How many PINGs are sent while the window fills up. */
const probesPerWindow = 4;
const bytesPerHeartbeatMin = 32 * 1024;
const excusesMax = 64;

export class SendWindow {
  readonly #bytesMax: number;
  readonly #probe: () => Promise<void>;
  readonly #confirmed: () => void;
  // Running totals of messages and bytes: sent, sent before the last PING, and confirmed.
  #sentCount = 0;
  #sentBytes = 0;
  #probedCount = 0;
  #probedBytes = 0;
  #confirmedCount = 0;
  #confirmedBytes = 0;
  /** The largest message that may be unconfirmed, and how often it has excused a silence. */
  #largestBytes = 0;
  #excusedCount = 0;
  #lastLargeCount = 0;
  #readBytes = 0;

  /**
   * @param probe Resolves when the server has everything sent before; rejects if it never will.
   * @param confirmed Called when there is more room than before.
   */
  constructor(bytesMax: number, probe: () => Promise<void>, confirmed: () => void) {
    this.#bytesMax = bytesMax;
    this.#probe = probe;
    this.#confirmed = confirmed;
  }

  get hasRoom(): boolean {
    return this.#sentBytes - this.#confirmedBytes < this.#bytesMax;
  }

  /** How many messages were sent and not confirmed. */
  get unconfirmedCount(): number {
    return this.#sentCount - this.#confirmedCount;
  }

  /** Counts a sent message. */
  add(bytes: number): void {
    this.#sentCount += 1;
    this.#sentBytes += bytes;
    if (bytes >= bytesPerHeartbeatMin) {
      this.#largestBytes = Math.max(this.#largestBytes, bytes);
      this.#lastLargeCount = this.#sentCount;
    }
    const unprobedBytes = this.#sentBytes - this.#probedBytes;
    if (unprobedBytes * probesPerWindow >= this.#bytesMax) this.requestConfirmation();
  }

  /**
   * Call it at each heartbeat. On a slow link, a PONG waits behind a large message in either direction.
   * @param readBytes What the socket has received so far.
   * @returns True if an unanswered PING does not show that the server is gone.
   */
  excusesSilence(readBytes: number): boolean {
    const isReceiving = readBytes !== this.#readBytes;
    this.#readBytes = readBytes;
    if (this.#largestBytes === 0) return isReceiving;
    const countMax = Math.min(this.#largestBytes / bytesPerHeartbeatMin, excusesMax);
    return isReceiving || ++this.#excusedCount <= countMax;
  }

  /** Sends a PING if messages were sent since the last one. */
  requestConfirmation(): void {
    if (this.#sentCount === this.#probedCount) return;
    // If the connection breaks, the owner is notified separately, and calls `reset`.
    this.flushed().catch(() => {});
  }

  /** Resolves when the server has confirmed everything sent before; rejects if it never will. */
  async flushed(): Promise<void> {
    const [count, bytes] = [this.#sentCount, this.#sentBytes];
    this.#probedCount = count;
    this.#probedBytes = bytes;
    await this.#probe();
    this.#excusedCount = 0;
    if (count >= this.#lastLargeCount) this.#largestBytes = 0;
    if (count <= this.#confirmedCount) return;
    this.#confirmedCount = count;
    this.#confirmedBytes = bytes;
    this.#confirmed();
  }

  /**
   * Forgets all messages, because the connection is gone.
   * @returns How many may not have arrived.
   */
  reset(): number {
    const count = this.unconfirmedCount;
    this.#largestBytes = this.#excusedCount = 0;
    this.#probedCount = this.#confirmedCount = this.#sentCount;
    this.#probedBytes = this.#confirmedBytes = this.#sentBytes;
    return count;
  }
}
