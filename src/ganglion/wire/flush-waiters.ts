/** Uses PING and PONG to let callers wait until the peer has read everything sent so far. */
import { CountWaiters } from "../../util/waiting/count-waiters.ts";

/**
 * A peer answers PINGs in order (RFC 37, "Connection Heartbeating"). So a caller waits until the
 * PONG count reaches the number of its own PING, counting heartbeats too.
 *
 * Only one such PING (a probe) is in flight at a time, and later callers share the next one: libzmq
 * 4.3.5 stores only one PONG, so it answers several PINGs with one while it cannot write.
 */
export class FlushWaiters {
  readonly #ping: () => void;
  #sentCount = 0;
  #answeredCount = 0;
  /** The callers, by the number of the probe that they share. */
  readonly #callers = new CountWaiters();
  #probeCount = 0;
  /** Whether a probe is in flight, and the number of PINGs up to and including that probe. */
  #isProbing = false;
  #awaitedCount = 0;
  #isEnded = false;

  /** @param ping Sends a PING after all earlier data, now or later, and then calls `sent`. */
  constructor(ping: () => void) {
    this.#ping = ping;
  }

  /** Resolves when the peer has answered a PING sent after this call, or has disconnected. */
  wait(signal?: AbortSignal): Promise<void> {
    if (this.#isEnded) return Promise.resolve();
    const answered = this.#callers.wait(this.#probeCount + 1, signal);
    if (!this.#isProbing) this.#sendProbe();
    return answered;
  }

  /** Counts a PING, including heartbeats. */
  sent(): void {
    this.#sentCount += 1;
  }

  /** Counts a PONG. */
  answered(): void {
    // Ignore unsolicited PONGs.
    if (this.#answeredCount < this.#sentCount) this.#answeredCount += 1;
    if (!this.#isProbing || this.#answeredCount < this.#awaitedCount) return;
    this.#isProbing = false;
    this.#callers.reached(this.#probeCount);
    if (this.#callers.hasWaiters) this.#sendProbe();
  }

  /** Releases all callers, because the connection has ended. */
  end(): void {
    this.#isEnded = true;
    this.#callers.reached(Number.POSITIVE_INFINITY);
  }

  #sendProbe(): void {
    this.#isProbing = true;
    this.#probeCount += 1;
    this.#awaitedCount = this.#sentCount + 1;
    this.#ping();
  }
}
