/** Connects to a broker until an attempt succeeds, with exponential backoff between attempts. */

import { BackOff, type BackOffOptions } from "../../io/back-off.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { ClosedError, type PlexoError } from "../../util/errors.ts";

/** How a link connects. */
export interface Dialer {
  /** Makes one attempt. */
  connect(): Promise<void>;
  /** Explains why `connect` rejected. `isRefused` is true if another attempt would fail too. */
  explain(cause: unknown): { readonly error: PlexoError; readonly isRefused: boolean };
  /**
   * Reports a failed attempt that will be retried.
   * @param isRepeat True if the attempt before it failed with the same message.
   */
  report(error: PlexoError, isRepeat: boolean): void;
}

export class RetryLoop {
  readonly backOff: BackOff;
  /** Why the last attempt has failed; undefined if it has not. */
  lastError: PlexoError | undefined;
  readonly #waitsForServer: boolean;
  #pause: { readonly timer: ClockTimer; readonly end: () => void } | undefined;
  #isStopped = false;
  #isReferenced = true;

  constructor(options: BackOffOptions & { readonly waitForServer: boolean }) {
    this.backOff = new BackOff(options);
    this.#waitsForServer = options.waitForServer;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isReferenced(): boolean {
    return this.#isReferenced;
  }

  /**
   * Makes the first connection. Retries only with `waitForServer`, and not after a refusal.
   * @throws {PlexoError} (rejects) the last attempt's error, or a `ClosedError` after `stop`.
   */
  connect(dialer: Dialer): Promise<void> {
    return this.#run(dialer, (isRefused) => isRefused || !this.#waitsForServer);
  }

  /** Replaces a lost connection. Starts after `delayMs`, and retries until `stop`. */
  async reconnect(dialer: Dialer, delayMs: number): Promise<void> {
    await this.pause(delayMs);
    // This rejects only after `stop`.
    await this.#run(dialer, () => false).catch(() => {});
  }

  async #run(dialer: Dialer, isFinal: (isRefused: boolean) => boolean): Promise<void> {
    while (!this.#isStopped) {
      try {
        await dialer.connect();
        this.lastError = undefined;
        return;
      } catch (cause) {
        if (this.#isStopped) break;
        const { error, isRefused } = dialer.explain(cause);
        if (isFinal(isRefused)) throw error;
        dialer.report(error, error.message === this.lastError?.message);
        this.lastError = error;
      }
      await this.pause(this.backOff.next());
    }
    throw new ClosedError("closed before there was a connection");
  }

  /** Resolves after `delayMs`, at `stop`, or when another pause begins. */
  pause(delayMs: number): Promise<void> {
    this.#endPause();
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = systemClock.startTimer(delayMs, resolve);
      if (!this.#isReferenced) timer.unref();
      this.#pause = { timer, end: resolve };
    });
  }

  #endPause(): void {
    this.#pause?.timer.cancel();
    this.#pause?.end();
  }

  /** Starts no further attempt. The link must abort an attempt that is in progress. */
  stop(): void {
    this.#isStopped = true;
    this.#endPause();
  }

  /** Sets whether a pause keeps the process alive. */
  hold(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#pause?.timer.ref();
    else this.#pause?.timer.unref();
  }
}
