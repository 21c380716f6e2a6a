/**
 * Decides whether a new sender must use the common control subject, which all senders of the topic
 * receive. Subscribers and bridges of plexo 0.4 and earlier listen only there.
 *
 * One sender, the scout, has queried the common subject and has listened there ever since, so it knows
 * whether such subscribers exist. It gives that fact to each new sender. A sender that gets no report
 * queries the common subject, and becomes the scout. If a report is wrong because of a lost
 * connection, the subscriber's next renewal reaches the sender.
 *
 * A new scout reports to all senders, and corrects its report if such a subscriber replies. Of two
 * scouts, the one with the lower name stays. A scout resigns when it loses its connection.
 *
 * A starting sender contacts more programs while one of its subscribers has plexo 0.4 or earlier.
 *
 * Those subscribers reach a bridge that has just connected to their broker only with their next
 * renewal, within 10 s.
 */
import type { ClockTimer } from "../../io/clock.ts";
import type { Follow } from "../../protocol/kept/control-messages.ts";
import { renewalMs } from "../../protocol/kept/peer-table.ts";

/** The shortest wait for a report. */
const reportMsMin = 50;
/** The wait depends on the sender's name, so that only the first of a crowd becomes the scout. */
const reportSpreadMs = 200;

/** The actions on the control subjects of one topic. */
export interface ScoutActions {
  /** Publishes a control message on the common subject. */
  broadcast(message: Uint8Array): void;
  /** @param peer Undefined for all senders. */
  report(hasReleased: boolean, peer: string | undefined): void;
  /** Whether to receive the first heartbeats of other senders. */
  listen(isScout: boolean): void;
  startTimer(delayMs: number, callback: () => void): Pick<ClockTimer, "cancel">;
}

export class ReleasedSubscribers {
  readonly #name: string;
  readonly #actions: ScoutActions;
  /** Until this time, a released subscriber or bridge counts as present. */
  #presentUntilMs: number = Number.NEGATIVE_INFINITY;
  /** This sender's subscriber query, unless it has taken the common subject. */
  #withheld: Uint8Array | undefined;
  /** By this time, every subscriber that existed at the query has sent a renewal. */
  #newUntilMs: number = Number.NEGATIVE_INFINITY;
  /** Runs while a report is awaited. */
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isScout = false;
  /** True if others rely on this sender's query, whose replies may still be in flight. */
  #owesCorrection = false;

  /** @param name The name of this program on the broker. */
  constructor(name: string, actions: ScoutActions) {
    this.#name = name;
    this.#actions = actions;
  }

  /** This sender's subscriber query goes to the current subscribers, and to the scout. */
  queried(query: Uint8Array, nowMs: number): void {
    this.#newUntilMs = nowMs + renewalMs;
    this.#withheld = query;
    const delayMs = reportMsMin + (Number.parseInt(this.#name.slice(-4), 16) % reportSpreadMs);
    this.#timer ??= this.#actions.startTimer(delayMs, () => {
      this.#broadcastQuery();
      this.#setScout(true);
      this.#owesCorrection = true;
      this.#actions.report(false, undefined);
    });
  }

  /** Another sender has started. */
  queryReceived(peer: string, nowMs: number): void {
    if (this.#isScout) this.#actions.report(nowMs < this.#presentUntilMs, peer);
  }

  reportReceived(hasReleased: boolean, peer: string, nowMs: number): void {
    this.#stopWaiting();
    if (hasReleased) {
      if (nowMs < this.#newUntilMs) this.#broadcastQuery();
      return;
    }
    // Of two scouts, the one with the lower name stays.
    if (peer < this.#name) this.#setScout(false);
    else if (this.#isScout) this.#actions.report(false, peer);
  }

  followReceived(follow: Follow, nowMs: number): void {
    if (follow.isDirected) return;
    this.#presentUntilMs = Math.max(this.#presentUntilMs, nowMs + follow.leaseMs);
    if (!this.#owesCorrection || nowMs >= this.#newUntilMs) return;
    this.#owesCorrection = false;
    this.#actions.report(true, undefined);
  }

  /** Whether a close notice for all must take the common subject. */
  needsCommonSubject(nowMs: number): boolean {
    if (this.#timer !== undefined) this.#broadcastQuery();
    return this.#withheld === undefined || nowMs < this.#presentUntilMs;
  }

  /** The connection has ended, so this sender misses subscriptions. */
  disconnected(): void {
    this.#stopWaiting();
    this.#setScout(false);
  }

  #broadcastQuery(): void {
    this.#stopWaiting();
    if (this.#withheld !== undefined) this.#actions.broadcast(this.#withheld);
    this.#withheld = undefined;
  }

  #stopWaiting(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #setScout(isScout: boolean): void {
    this.#isScout = isScout;
    this.#actions.listen(isScout);
  }
}
