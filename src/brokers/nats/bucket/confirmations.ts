/** The promises of the callers that wait for changes to be stored, and their timeout. */
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";

interface Waiter<Change> {
  readonly change: Change;
  readonly sinceMs: number;
  readonly promise: Promise<void>;
  readonly settle: (error: Error | undefined) => void;
}

/**
 * Callers that wait for the same change share a promise if they come within this part of the
 * timeout. That bounds the number of promises, however often a key changes.
 */
const sharedPart = 0.1;

export class Confirmations<Change> {
  readonly #timeoutMs: number;
  readonly #timedOut: () => Error;
  /** Oldest first. */
  readonly #waiters = new Set<Waiter<Change>>();
  readonly #byChange = new Map<Change, Waiter<Change>[]>();
  readonly #alarm = new Alarm(systemClock, () => this.#expire());

  /** @param timedOut Returns the error for the callers whose time is over. */
  constructor(timeoutMs: number, timedOut: () => Error) {
    this.#timeoutMs = timeoutMs;
    this.#timedOut = timedOut;
    // The connection decides whether the process stays alive.
    this.#alarm.unref();
  }

  /** Returns a promise whose rejection the caller need not handle. */
  wait(change: Change): Promise<void> {
    const sinceMs = systemClock.nowMs();
    const others = this.#byChange.get(change) ?? [];
    const last = others.at(-1);
    if (last && sinceMs - last.sinceMs < sharedPart * this.#timeoutMs) return last.promise;
    let settle: Waiter<Change>["settle"] = () => {};
    const promise = new Promise<void>((resolve, reject) => {
      settle = (error) => (error === undefined ? resolve() : reject(error));
    });
    promise.catch(() => {});
    const waiter = { change, sinceMs, promise, settle };
    this.#byChange.set(change, [...others, waiter]);
    this.#waiters.add(waiter);
    if (this.#waiters.size === 1) this.#alarm.set(sinceMs + this.#timeoutMs);
    return promise;
  }

  /** @param error Undefined if the change is stored. */
  settle(change: Change, error: Error | undefined): void {
    for (const waiter of this.#byChange.get(change) ?? []) {
      this.#waiters.delete(waiter);
      waiter.settle(error);
    }
    this.#byChange.delete(change);
  }

  close(): void {
    this.#alarm.set(undefined);
  }

  #expire(): void {
    const nowMs = systemClock.nowMs();
    let error: Error | undefined;
    for (const waiter of this.#waiters) {
      if (nowMs < waiter.sinceMs + this.#timeoutMs) {
        this.#alarm.set(waiter.sinceMs + this.#timeoutMs);
        return;
      }
      this.#waiters.delete(waiter);
      this.#byChange.get(waiter.change)?.shift();
      error ??= this.#timedOut();
      waiter.settle(error);
    }
  }
}
