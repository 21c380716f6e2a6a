/** The messages that a broker has refused, until a `flush` has reported them. */
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";

interface Refusal {
  readonly topic: string;
  readonly cause: unknown;
  /** How many messages had been transmitted by then. The refused one is among them. */
  readonly transmittedCount: number;
}

export class Refusals {
  /** The transport counts each message that it accepts. */
  transmittedCount = 0;
  #unreported: Refusal | undefined;
  /** For each pending flush, the refusal that it will report. */
  readonly #flushes = new Set<{ refusal: Refusal | undefined }>();

  add(topic: string, cause: unknown): void {
    this.#unreported = { topic, cause, transmittedCount: this.transmittedCount };
    for (const flush of this.#flushes) flush.refusal = this.#unreported;
  }

  /**
   * Runs a flush. All flushes that overlap a refusal reject, because the message may be that of any of
   * their callers.
   * @throws {TransportError} (rejects) if a message has been refused since the last flush.
   */
  async check(flushed: () => Promise<void>): Promise<void> {
    const { transmittedCount } = this;
    const flush = { refusal: this.#unreported };
    this.#flushes.add(flush);
    try {
      await flushed();
    } finally {
      this.#flushes.delete(flush);
    }
    if (flush.refusal === undefined) return;
    const { topic, cause } = flush.refusal;
    // The message may have followed the call, and then its sender has yet to flush.
    if (flush.refusal.transmittedCount <= transmittedCount) this.#unreported = undefined;
    const what = `a message of ${topic} has been refused since the last flush`;
    throw new TransportError(because(what, cause), { cause, details: { topic } });
  }
}
