/**
 * Detects the loss of periodic messages, which no quick SPMs follow. A plexo source sends more data
 * or an SPM within 1.8 s of each data packet. If neither arrives, the receiver requests SPMs, whose
 * leading edge shows what is missing.
 *
 * A receiver without a backlog begins after 1.9 s, and requests an SPM about every 100 ms, for up
 * to 1.6 s. Another receiver's request postpones its own.
 */

/** How long after its last data packet a source is overdue. */
const silenceMs = 1_900;

/** How long the requests are repeated. After 3.5 s of silence, a peer counts as gone anyway. */
const probingMs = 1_600;

/** The pause before each request. The random part lets one receiver ask on behalf of all. */
const pauseMs = { min: 75, random: 50 } as const;

/** An SPM this long after the last data packet is not followed by a message of the same period. */
const idleMs = 1_200;

export class SilenceProbe {
  readonly #random: () => number;
  #dataMs = Number.NEGATIVE_INFINITY;
  #dueMs = Number.POSITIVE_INFINITY;
  /** When the requests end; undefined before they begin. */
  #endsMs: number | undefined;

  constructor(random: () => number) {
    this.#random = random;
  }

  get deadlineMs(): number {
    return this.#dueMs;
  }

  handleData(nowMs: number): void {
    this.#dataMs = nowMs;
    this.#dueMs = nowMs + silenceMs;
    this.#endsMs = undefined;
  }

  /** @param isLast True if the source is closing. */
  handleSpm(isLast: boolean, nowMs: number): void {
    if (!isLast && nowMs < this.#dataMs + idleMs) return;
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#endsMs = undefined;
  }

  /** Postpones the next request: another receiver has sent one, and the SPM goes to the group. */
  suppress(nowMs: number): void {
    if (this.#endsMs !== undefined) this.#pause(this.#endsMs, nowMs);
  }

  /** @returns Whether to request an SPM now. */
  wake(nowMs: number): boolean {
    if (nowMs < this.#dueMs) return false;
    // The first call only starts a pause, in which a process that was blocked reads its backlog.
    const isProbing = this.#endsMs !== undefined;
    this.#endsMs ??= nowMs + probingMs;
    this.#pause(this.#endsMs, nowMs);
    return isProbing;
  }

  #pause(endsMs: number, nowMs: number): void {
    const dueMs = nowMs + pauseMs.min + this.#random() * pauseMs.random;
    this.#dueMs = dueMs < endsMs ? dueMs : Number.POSITIVE_INFINITY;
  }
}
