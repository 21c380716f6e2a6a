/**
 * Dates a sender's messages by the subscriber's monotonic clock. Heartbeats pass the sender's queue, so
 * their times relate the two clocks, and the time in a message then shows how long it has waited.
 */
import type { Heartbeat } from "./control-messages.ts";
import { replayedVersion, skewMsMax } from "./version.ts";

export class SendTimes {
  #heartbeat: Heartbeat | undefined;
  /** The local time minus the sender's, plus the transit time of the last heartbeat. */
  #offsetMs = Number.POSITIVE_INFINITY;
  /** The sender's clock may have been set forward since the messages up to this one. */
  #steppedAfter = -1;
  /** Without a further heartbeat, the sender's clock may have stood still after this time. */
  #validUntilMs = 0;

  heartbeatArrived(heartbeat: Heartbeat, nowMs: number): void {
    if (heartbeat.sentAtMs === undefined) return;
    const offsetMs = nowMs - heartbeat.sentAtMs;
    if (offsetMs < this.#offsetMs - skewMsMax) this.#steppedAfter = heartbeat.latest;
    this.#heartbeat = heartbeat;
    this.#offsetMs = offsetMs;
    this.#validUntilMs = nowMs + 2 * heartbeat.intervalMs;
  }

  /** When a message was sent, at the latest. Undefined if its version does not show that. */
  sentByMs(sequence: number, nowMs: number, version: number = replayedVersion): number | undefined {
    if (nowMs > this.#validUntilMs) return undefined;
    if (this.#heartbeat === undefined || version <= replayedVersion) return undefined;
    const { latest, sentAtMs = 0 } = this.#heartbeat;
    const timeMs = version / 1_000;
    const isSetBack = sequence > latest && timeMs < sentAtMs;
    return isSetBack || sequence <= this.#steppedAfter ? undefined : timeMs + this.#offsetMs;
  }
}
