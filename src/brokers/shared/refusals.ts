/** The messages that a broker has refused, until a `flush` has reported them. */
import { numberLoss } from "../../core/loss-mark.ts";
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";

interface Refusal {
  readonly topic: string;
  readonly cause: unknown;
  /** How many messages had been transmitted by then. The refused one is among them. */
  readonly transmittedCount: number;
  readonly lossNumber: number;
}

export class Refusals {
  /** The transport counts each message that it accepts. */
  transmittedCount = 0;
  #unreported: Refusal | undefined;
  #last: Refusal | undefined;
  /** For each pending flush, the refusal that it will report. */
  readonly #flushes = new Set<{ refusal: Refusal | undefined }>();

  add(topic: string, cause: unknown): void {
    const { transmittedCount } = this;
    this.#last = this.#unreported = { topic, cause, transmittedCount, lossNumber: numberLoss() };
    for (const flush of this.#flushes) flush.refusal = this.#unreported;
  }

  /**
   * Runs a flush. All flushes that overlap a refusal reject, because the message may be that of any of
   * their callers.
   * @throws {TransportError} (rejects) if a message has been refused since the last flush, or `since`.
   */
  async check(flushed: () => Promise<void>, since?: number): Promise<void> {
    if (since !== undefined) {
      await flushed();
      if (this.#last !== undefined && this.#last.lossNumber > since) throw errorOf(this.#last);
      return;
    }
    const { transmittedCount } = this;
    const flush = { refusal: this.#unreported };
    this.#flushes.add(flush);
    try {
      await flushed();
    } finally {
      this.#flushes.delete(flush);
    }
    if (flush.refusal === undefined) return;
    // The message may have followed the call, and then its sender has yet to flush.
    if (flush.refusal.transmittedCount <= transmittedCount) this.#unreported = undefined;
    throw errorOf(flush.refusal);
  }
}

function errorOf({ topic, cause }: Refusal): TransportError {
  const what = `a message of ${topic} has been refused since the last flush`;
  return new TransportError(because(what, cause), { cause, details: { topic } });
}
