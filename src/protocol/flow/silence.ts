/**
 * Decides how much a queue accepts while its peer confirms nothing. Senders keep the pace that the link
 * had, so a stalled peer stops no periodic sender, and a bulk sender adds only what the pause has cost.
 */
import type { SendWindow } from "./send-window.ts";

/** A confirmation is overdue after this, plus twice its expected time. */
const graceMs = 250;

export class Silence {
  #sinceMs = Number.NaN;
  #acceptedBytes = 0;

  /** @returns True if a message may be accepted, although it cannot leave. It is then counted. */
  accepts(window: SendWindow, byteCount: number, nowMs: number): boolean {
    const { awaitedSinceMs: sinceMs, bytesPerMs, roundTripMs } = window;
    if (sinceMs === undefined) return false;
    if (sinceMs !== this.#sinceMs) [this.#sinceMs, this.#acceptedBytes] = [sinceMs, 0];
    const silentMs = nowMs - sinceMs;
    const expectedMs = Math.min(roundTripMs, 1_000) + window.markedBytes / bytesPerMs;
    if (silentMs < graceMs + 2 * expectedMs) return false;
    if (this.#acceptedBytes + byteCount > silentMs * bytesPerMs) return false;
    this.#acceptedBytes += byteCount;
    return true;
  }
}
