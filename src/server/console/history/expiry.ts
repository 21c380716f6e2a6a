/** When the values of one track were older than the `staleAfterMs` of a declared type. No event reports that. */
import { limits } from "./limits.ts";
import type { Share } from "./pool.ts";

const spanBytes = 80;

export class Expiry {
  /** When the last value expires. */
  dueMs: number = Infinity;
  /** When the first value was replaced. */
  renewedMs: number = Infinity;
  /** The latest spans between an expiry and the next value. */
  readonly #spans: { readonly fromMs: number; readonly toMs: number }[] = [];
  readonly #share: Share;

  constructor(share: Share) {
    this.#share = share;
  }

  /** Since when the value of `atMs` had been expired; Infinity if it was not. */
  sinceMsAt(atMs: number): number {
    if (this.dueMs <= atMs) return this.dueMs;
    const span = this.#spans.findLast(({ fromMs }) => fromMs <= atMs);
    return span !== undefined && atMs < span.toMs ? span.fromMs : Infinity;
  }

  /** Notes that the last value had expired before the next one came at `toMs`. */
  addSpan(toMs: number): void {
    if (this.#spans.push({ fromMs: this.dueMs, toMs }) > limits.changesMax) this.#spans.shift();
    else this.#share.charge(spanBytes);
  }

  /** Removes the spans that end after a time. */
  rewind(timeMs: number): void {
    const keptCount = this.#spans.findLastIndex(({ toMs }) => toMs <= timeMs) + 1;
    this.#share.charge(-spanBytes * this.#spans.splice(keptCount).length);
  }
}
