/** The senders whose heartbeats the server withholds, and the proof that it could still report their end. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import type { ServerNotice } from "../../protocol/websocket/handshake.ts";

/** Leaves a probe 2.5 s, which is also how late a heartbeat may be. */
const probeMs = 7_000;
/** A renewal then comes just before each probe is due, and both share a frame. */
export const coveredRenewalMs: number = probeMs - 150;
/** With the subscriber's own checks, the values of a client that is cut off are stale within 10 s. */
const provenMs = 9_500;
const drainedMs = 1_000;
const sendersMax = 4_096;

export class HeartbeatCover {
  readonly #roundTrip: () => Promise<void>;
  readonly #covered = new Set<string>();
  /** All that the server has sent before this time has arrived. A mere frame may have waited for long. */
  #provenAtMs = Number.NEGATIVE_INFINITY;
  #probedAtMs = Number.NEGATIVE_INFINITY;
  #isDraining = false;
  #drainedAtMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(roundTrip: () => Promise<void>) {
    this.#roundTrip = roundTrip;
  }

  noticeReceived({ covered, uncovered }: ServerNotice): void {
    if (uncovered !== undefined) this.#covered.delete(uncovered);
    if (covered === undefined || this.#covered.size >= sendersMax) return;
    this.#covered.add(covered);
    if (this.#timer === undefined) this.#probe();
  }

  /** A frame is about to leave. A probe in it saves the server a read. */
  sending(): void {
    const isDueSoon = systemClock.nowMs() > this.#probedAtMs + probeMs / 2;
    if (this.#timer !== undefined && isDueSoon) this.#probe();
  }

  /** See `Channel.covers`. */
  covers(topic: string, sender: string): boolean | undefined {
    const isCovered = this.#covered.has(`${sender} ${topic}`);
    // A late offer is no wrong value, and its responder's reply may be what delays it.
    if (topic === answersTopic) return isCovered || this.#mayBeBehind() || undefined;
    return isCovered ? systemClock.nowMs() < this.#provenAtMs + provenMs : undefined;
  }

  /** True until a round trip has shown that no heartbeat waits in a backlog. */
  #mayBeBehind(): boolean {
    if (systemClock.nowMs() < this.#drainedAtMs + drainedMs) return false;
    if (this.#isDraining) return true;
    this.#isDraining = true;
    void this.#roundTrip().then(() => {
      this.#isDraining = false;
      this.#drainedAtMs = systemClock.nowMs();
    });
    return true;
  }

  disconnected(): void {
    this.#covered.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#provenAtMs = Number.NEGATIVE_INFINITY;
  }

  #probe(): void {
    if (this.#covered.size === 0) return this.disconnected();
    const sentMs = systemClock.nowMs();
    this.#probedAtMs = sentMs;
    this.#timer?.cancel();
    this.#timer = systemClock.startTimer(probeMs, () => this.#probe());
    this.#timer.unref();
    // A lost connection also ends the round trip.
    void this.#roundTrip().then(() => this.#timer && (this.#provenAtMs = sentMs));
  }
}
