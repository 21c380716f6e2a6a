/** The values of a replica as one state or reactant sees them, with the `staleAfterMs` of its own neuron. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { currentOf, earlierOf } from "../../protocol/kept/key-decision.ts";
import type { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import type { ViewedStaleness, ViewedValue } from "../../protocol/kept/viewed-value.ts";

/** Each check scans all values. Pausing for 1 ms per this many keys keeps that below 10 % of the CPU. */
const keysPerPauseMs = 500;

/** Rounding must not decide whether a value has expired whose age equals the limit. */
const roundingMs = 1e-4;

type Value = ViewedValue<unknown>;

export class Expiry {
  readonly #view: SubscriberView<unknown>;
  readonly #staleAfterMs: number | undefined;
  readonly #onlyShortens: boolean;
  readonly #expiredNow: (key: string) => void = () => {};
  /** `copy` is the value with that staleness. It keeps its identity until it changes. */
  readonly #expired = new WeakMap<Value, { readonly stale: ViewedStaleness; copy: Value }>();
  #hasExpired = false;
  #timer: ClockTimer | undefined;
  #dueMs = Number.POSITIVE_INFINITY;

  /**
   * @param staleAfterMs Overrides that of the senders.
   * @param onlyShortens True if a sender's shorter limit still applies.
   */
  constructor(
    view: SubscriberView<unknown>,
    staleAfterMs: number | undefined,
    onlyShortens: boolean,
    expiredNow: (key: string) => void,
  ) {
    this.#onlyShortens = onlyShortens;
    this.#view = view;
    this.#staleAfterMs = staleAfterMs;
    this.#checkAll();
    // The values that had expired before are no changes.
    this.#expiredNow = expiredNow;
  }

  all(key: string): readonly Value[] {
    const values = this.#view.all(key);
    if (!this.#hasExpired) return values;
    return values.map((value) => {
      const expired = this.#expired.get(value);
      if (expired === undefined) return value;
      const stale = value.doubts.mismatch ?? earlierOf(expired.stale, value.stale);
      if (expired.copy.stale !== stale || expired.copy.doubts !== value.doubts)
        expired.copy = value.withStaleness(stale);
      return expired.copy;
    });
  }

  current(key: string): Value | undefined {
    return this.#hasExpired ? currentOf(this.all(key)) : this.#view.current(key);
  }

  /** A value has arrived, or has turned out to be older. It may have expired already. */
  check(value: Value, nowMs: number): void {
    this.#checkAt(this.#expire(value, nowMs), nowMs);
  }

  /** The values of a replay have aged by this much. @returns True if one may have expired. */
  skip(skippedMs: number): boolean {
    const isDue = this.#dueMs <= systemClock.nowMs() + skippedMs;
    if (isDue) this.#checkAll();
    else this.#dueMs -= skippedMs;
    return isDue;
  }

  #checkAll(): void {
    this.#timer?.cancel();
    this.#dueMs = Number.POSITIVE_INFINITY;
    const nowMs = systemClock.nowMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const value of this.#view.values()) nextMs = Math.min(nextMs, this.#expire(value, nowMs));
    this.#checkAt(nextMs, nowMs);
  }

  /** @returns When the value expires; infinite if it has expired, or never will. */
  #expire(value: Value, nowMs: number): number {
    const { details } = value;
    const sentMs = details.staleAfterMs ?? Infinity;
    const ownMs = this.#staleAfterMs ?? sentMs;
    const staleAfterMs = this.#onlyShortens ? Math.min(ownMs, sentMs) : ownMs;
    if (staleAfterMs === Infinity || this.#expired.has(value)) return Infinity;
    const ageMs = details.recordedAgeMs?.(value.keptAtMs);
    const keptAtMs = ageMs === undefined ? value.keptAtMs : nowMs - ageMs;
    const atMs = keptAtMs + (details.age === "unknown" ? 0 : staleAfterMs);
    if (atMs > nowMs + roundingMs) return atMs;
    const stale = { reason: "expired", sinceMs: Math.max(0, Date.now() + atMs - nowMs) } as const;
    this.#expired.set(value, { stale, copy: value.withStaleness(stale) });
    this.#hasExpired = true;
    this.#expiredNow(value.key);
    return Infinity;
  }

  #checkAt(dueMs: number, nowMs: number): void {
    if (dueMs >= this.#dueMs) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    const delayMs = Math.max(dueMs - nowMs, this.#view.keyCount / keysPerPauseMs);
    this.#timer = systemClock.startTimer(Math.ceil(delayMs), () => this.#checkAll());
    this.#timer.unref();
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
