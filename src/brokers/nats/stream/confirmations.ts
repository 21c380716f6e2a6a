/**
 * The outgoing messages whose confirmation is awaited: by a caller of `transmit`, by a client, or by the job that
 * a bridge has forwarded. It follows each from the send queue to the stream's ack.
 */
import { type Receipt, unconfirmedError } from "../../../core/delivery.ts";
import type { Impulse } from "../../../core/impulse.ts";
import type { Patience } from "../../../core/queue.ts";
import { systemClock } from "../../../io/clock.ts";
import { ClosedError } from "../../../util/errors.ts";
import { onAbort } from "../../../util/waiting/abort.ts";

export interface Expectation {
  readonly idempotencyKey?: string | undefined;
  /** See `Queued`. */
  readonly isIndependent?: boolean | undefined;
  /** See `StreamMessage`. */
  readonly mustBeKept?: boolean | undefined;
  /** See `Patience.holder`. */
  readonly isHeldBySender?: boolean | undefined;
  /** Called when the stream has stored the message, or with a cause if it has not. */
  readonly settle?: ((cause?: unknown) => void) | undefined;
}

export class Confirmations {
  readonly #expected = new Map<Impulse, Expectation>();
  readonly #obstacle: () => Error | undefined;

  /** @param obstacle Returns the cause of a timeout, if it is known. */
  constructor(obstacle: () => Error | undefined) {
    this.#obstacle = obstacle;
  }

  /**
   * Call it before the message is queued.
   * @param jobCount How many jobs are running. One of them may be the sender, and must not be acked
   *   before the stream has its result.
   * @returns A promise if the sender waits for the stream.
   */
  expect(
    impulse: Impulse,
    patience: Patience | undefined,
    jobCount: number,
  ): Promise<void> | undefined {
    const { receipt, source } = impulse;
    if (receipt !== undefined) {
      this.#holdUntilStored(impulse, receipt);
      return undefined;
    }
    if (patience?.holder !== undefined) return this.#confirmation(impulse, patience, 0);
    const { confirm = jobCount > 0 && source === undefined, idempotencyKey } = patience ?? {};
    if (confirm) return this.#confirmation(impulse, patience ?? {}, jobCount);
    if (idempotencyKey !== undefined) this.#expected.set(impulse, { idempotencyKey });
    return undefined;
  }

  of(impulse: Impulse): Expectation | undefined {
    return this.#expected.size === 0 ? undefined : this.#expected.get(impulse);
  }

  /** @param cause Why the stream has not stored the message; undefined if it has. */
  settle(impulse: Impulse, cause?: unknown): void {
    const expectation = this.of(impulse);
    if (expectation === undefined) return;
    this.#expected.delete(impulse);
    expectation.settle?.(cause);
  }

  /** No further ack will come. */
  failAll(cause: Error): void {
    for (const impulse of [...this.#expected.keys()]) this.settle(impulse, cause);
  }

  #holdUntilStored(impulse: Impulse, receipt: Receipt): void {
    receipt.hold();
    const settle = (cause?: unknown): void => {
      if (cause !== undefined) receipt.failed(cause);
      receipt.release();
    };
    this.#expected.set(impulse, { settle });
  }

  #confirmation(impulse: Impulse, patience: Patience, jobCount: number): Promise<void> {
    const {
      confirm: isRequested = false,
      idempotencyKey,
      confirmTimeoutMs: timeoutMs = Number.POSITIVE_INFINITY,
      signal,
    } = patience;
    const { topic } = impulse;
    return new Promise((resolve, reject) => {
      const timedOut = (): void => {
        const what = `the stream has not confirmed a message of ${topic} within ${timeoutMs} ms`;
        reject(unconfirmedError(`${what}; it may still be stored`, topic, this.#obstacle()));
      };
      const hasLimit = timeoutMs < Number.POSITIVE_INFINITY;
      const timer = hasLimit ? systemClock.startTimer(timeoutMs, timedOut) : undefined;
      const stopListening = signal && onAbort(signal, () => reject(signal.reason));
      const settle = (cause?: unknown): void => {
        timer?.cancel();
        stopListening?.();
        if (cause === undefined) resolve();
        else if (cause instanceof ClosedError) reject(cause);
        else
          reject(unconfirmedError(`the stream has not stored a message of ${topic}`, topic, cause));
      };
      // The results of a single job keep their order, even if its handler does not await each.
      const isIndependent = isRequested || jobCount > 1;
      this.#expected.set(impulse, {
        idempotencyKey,
        isIndependent,
        mustBeKept: isRequested,
        isHeldBySender: patience.holder !== undefined,
        settle,
      });
    });
  }
}
