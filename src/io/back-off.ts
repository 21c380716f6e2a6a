/** Exponential backoff with jitter, for the delays between retries. */
import { UsageError } from "../util/errors.ts";
import { randomUint32 } from "./entropy.ts";

export interface BackOffOptions {
  /** The first retry delay. It doubles with each failure. Default: 100 ms. */
  readonly retryMinMs?: number | undefined;
  /**
   * The longest retry delay, also used after an error that is likely to persist. Default: 5,000 ms.
   */
  readonly retryMaxMs?: number | undefined;
}

const retryMinMsDefault = 100;
const retryMaxMsDefault = 5_000;

/** @throws {UsageError} unless 0 < `retryMinMs` <= `retryMaxMs`. */
export function completeBackOff(options: BackOffOptions): {
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
} {
  const { retryMinMs = retryMinMsDefault, retryMaxMs = retryMaxMsDefault } = options;
  if (retryMinMs > 0 && retryMinMs <= retryMaxMs) return { retryMinMs, retryMaxMs };
  throw new UsageError(
    `retryMinMs ${retryMinMs} and retryMaxMs ${retryMaxMs}: the first must be above 0, and the second must not be smaller`,
    { details: { retryMinMs, retryMaxMs } },
  );
}

/**
 * Each delay is random, between 50% and 100% of its nominal length, so that processes that lose the
 * same peer at the same time do not all reconnect at once.
 */
export class BackOff {
  readonly #minMs: number;
  readonly #maxMs: number;
  /** 32 random bits. */
  readonly #random: () => number;
  #nextMs: number;
  /** The nominal length of the last delay. */
  #lastMs = 0;

  /** @throws {UsageError} as `completeBackOff`. */
  constructor(options: BackOffOptions, random: () => number = randomUint32) {
    const { retryMinMs, retryMaxMs } = completeBackOff(options);
    this.#minMs = retryMinMs;
    this.#maxMs = retryMaxMs;
    this.#random = random;
    this.#nextMs = this.#minMs;
  }

  /** The delay after another failure. */
  next(): number {
    const waitMs = this.#nextMs;
    this.#lastMs = waitMs;
    this.#nextMs = Math.min(this.#maxMs, waitMs * 2);
    return (waitMs / 2) * (1 + this.#random() / 2 ** 32);
  }

  /** The delay after a failure that is likely to persist. */
  longest(): number {
    this.#nextMs = this.#maxMs;
    return this.next();
  }

  /**
   * Records a connection that worked for `lastedMs`. If it lasted at least as long as the preceding
   * delay, the backoff resets. Otherwise it counts as another failure, so that a peer that accepts
   * and immediately drops connections is not retried at the fastest rate forever.
   */
  worked(lastedMs: number): void {
    if (lastedMs >= this.#lastMs) this.#nextMs = this.#minMs;
  }
}
