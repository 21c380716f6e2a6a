/**
 * Distrusts a transport's connections after this process was paused: by synchronous work, a breakpoint,
 * SIGSTOP or a system suspend.
 *
 * A peer that has timed out meanwhile has closed its connection, but this process has not read that yet.
 * So each connection is suspect until it answers a probe or ends. It is not simply closed: the peer may
 * have a longer timeout, or have been paused too, and closing would lose the peer's messages.
 */
import { numberLoss } from "../../core/loss-mark.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { areTimersFake } from "../../io/fake-timers.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { TransportError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";

export interface PauseGuardOwner<Link> {
  /** The silence after which a peer with the same options disconnects this process. */
  timeoutMs(): number;
  /** Settles when the peer has answered a new ping, or after the call of `ended`. */
  probe(link: Link): Promise<unknown>;
  suspicionChanged?(link: Link, isSuspect: boolean): void;
  /** `probing` has ended. */
  probed?(): void;
}

export const pauseRemedy = "await flush() before long synchronous work, and ready() after it";

/** A peer may have the default timeout, even if this process has a longer one. */
const timeoutMsMax = 10_000;
/** The peer's timeout may have begun a heartbeat before the pause. */
const pauseShare = 0.8;
const ticksPerPause = 4;
/**
 * A closed connection shows within a round trip. A reply that takes longer waits behind a backlog, perhaps
 * that of the very handler which awaits `ready`.
 */
const probingMsMax = 2_000;
/** How many messages after each check read the clock too. The others of a burst pay nothing. */
const checkedMessagesMax = 1_000;

export class PauseGuard<Link> {
  readonly #owner: PauseGuardOwner<Link>;
  readonly #links = new Set<Link>();
  readonly #suspects = new Set<Link>();
  #pauseCount = 0;
  #probing: Wait;
  #timer: ClockTimer | undefined;
  /** When the event loop last ran. The monotonic clock can stop during a suspend, unlike the wall clock. */
  #ranMs = 0;
  #ranWallMs = 0;
  #checksLeft = 0;
  #unreportedLoss: TransportError | undefined;
  #lastLoss: TransportError | undefined;
  #lossNumber = 0;

  constructor(owner: PauseGuardOwner<Link>) {
    this.#owner = owner;
  }

  /** Adds a new connection. */
  watch(link: Link): void {
    this.check();
    this.#links.add(link);
    if (this.#timer === undefined) this.#restart();
  }

  /** Removes a connection. @returns True if a pause of this process may have ended it. */
  ended(link: Link): boolean {
    this.check();
    this.#links.delete(link);
    if (this.#links.size === 0) this.#restart();
    return this.#suspects.delete(link);
  }

  isSuspect(link: Link): boolean {
    return this.#suspects.has(link);
  }

  /** A promise while it is unknown which connections have survived a pause. */
  probing(): Wait {
    this.check();
    return this.#probing;
  }

  /** Detects a pause. The code that has blocked the process continues before any timer fires. */
  check(): void {
    this.#checksLeft = checkedMessagesMax;
    this.#detectPause();
  }

  /** Like `check`, but cheap enough for every message. */
  checkBeforeMessage(): void {
    if (this.#checksLeft === 0) return;
    this.#checksLeft -= 1;
    this.#detectPause();
  }

  /** Makes the pending flushes reject, or else the next one. */
  lost(remote: string, isByPause = true): void {
    const lost = "so messages since the last flush may be lost";
    const how = isByPause
      ? `ended while this process was blocked or paused, ${lost}; ${pauseRemedy}`
      : `broke, ${lost}`;
    const message = `the connection to ${remote} ${how}`;
    this.#lastLoss = this.#unreportedLoss = new TransportError(message, { details: { remote } });
    this.#lossNumber = numberLoss();
  }

  /** Runs a flush. @throws {TransportError} (rejects) if `lost` was called since the last one, or `since`. */
  async flush(flushed: () => Promise<void>, since?: number): Promise<void> {
    this.check();
    if (since !== undefined) {
      await flushed();
      if (this.#lastLoss !== undefined && this.#lossNumber > since) throw this.#lastLoss;
      return;
    }
    const unreported = this.#unreportedLoss;
    const before = this.#lastLoss;
    try {
      await flushed();
    } catch (cause) {
      // This error already reports the broken connection, unlike that of an aborted call.
      if (cause instanceof TransportError) this.#unreportedLoss = undefined;
      throw cause;
    }
    const loss = this.#lastLoss === before ? unreported : this.#lastLoss;
    this.#unreportedLoss = undefined;
    if (loss !== undefined) throw loss;
  }

  get #pauseMs(): number {
    return pauseShare * Math.min(this.#owner.timeoutMs(), timeoutMsMax);
  }

  #restart(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    // The jumps of a test's fake clock are no pauses.
    if (this.#links.size === 0 || areTimersFake()) return;
    this.#ranMs = systemClock.nowMs();
    this.#ranWallMs = Date.now();
    this.#timer = systemClock.startTimer(this.#pauseMs / ticksPerPause, () => {
      this.check();
      this.#restart();
    });
    this.#timer.unref();
  }

  #detectPause(): void {
    if (this.#timer === undefined) return;
    const gapMs = Math.max(systemClock.nowMs() - this.#ranMs, Date.now() - this.#ranWallMs);
    if (gapMs < this.#pauseMs || areTimersFake()) return;
    this.#restart();
    for (const link of this.#links) {
      this.#suspects.add(link);
      this.#owner.suspicionChanged?.(link, true);
    }
    this.#probing = this.#probeAll(++this.#pauseCount);
  }

  async #probeAll(pauseNumber: number): Promise<void> {
    // Read first: writing to a closed connection can discard what the peer has sent. One immediate may
    // still precede the next poll of the sockets.
    await nextImmediate();
    await nextImmediate();
    const probes = [...this.#suspects].map(async (link) => {
      await this.#owner.probe(link);
      // A reply from before a further pause proves nothing.
      this.check();
      if (pauseNumber === this.#pauseCount && this.#suspects.delete(link))
        this.#owner.suspicionChanged?.(link, false);
    });
    const timeout = makeLatch();
    // It keeps the process alive even after `unref`, because `ready` may be waiting for it.
    const timer = systemClock.startTimer(probingMsMax, timeout.open);
    await Promise.race([Promise.allSettled(probes), timeout.opened]);
    timer.cancel();
    if (pauseNumber !== this.#pauseCount) return;
    this.#probing = undefined;
    this.#owner.probed?.();
  }
}
