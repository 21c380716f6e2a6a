/** Detects a backlog that lasts because a worker's slots mostly wait for the server, not for handlers. */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { eventLoopIdleMs, systemClock } from "../../../io/clock.ts";
import { isAtLimit } from "./consumer-limits.ts";
import type { DeliveryInfo } from "./stored-message.ts";

/** A backlog counts if it has lasted this long, and will last as long again. */
const periodMs = 5_000;
/** A busy host can take this long without any network. */
const roundTripMsMin = 5;
/** The quickest of so many requests counts as the round trip. */
const probeCount = 10;

export interface RoundTripWatchOwner {
  /** Asks the server. Undefined if that fails. */
  info(): Promise<ConsumerInfo | undefined>;
  /** Called at most once. */
  limited(roundTripMs: number, waitingCount: number): void;
}

/** A time in which jobs were always waiting on the server. */
interface Period {
  readonly startMs: number;
  readonly deliverySequence: number;
  readonly idleMs: number;
  /** How many jobs each slot has had. */
  jobsPerSlot: number;
}

export class RoundTripWatch {
  readonly #owner: RoundTripWatchOwner;
  #period: Period | undefined;
  #state: "watching" | "probing" | "reported" = "watching";

  constructor(owner: RoundTripWatchOwner) {
    this.#owner = owner;
  }

  arrived({ deliverySequence, waitingCount }: DeliveryInfo, slotCount: number): void {
    if (waitingCount === 0 || this.#state !== "watching") {
      this.#period = undefined;
      return;
    }
    const nowMs = systemClock.nowMs();
    this.#period ??= {
      startMs: nowMs,
      deliverySequence,
      idleMs: eventLoopIdleMs(),
      jobsPerSlot: 0,
    };
    const period = this.#period;
    period.jobsPerSlot += 1 / slotCount;
    const elapsedMs = nowMs - period.startMs;
    if (elapsedMs < periodMs) return;
    this.#period = undefined;
    if (waitingCount < deliverySequence - period.deliverySequence) return;
    // A process that computes most of the time reads every reply late, and gains nothing from more slots.
    if (eventLoopIdleMs() - period.idleMs < elapsedMs / 2) return;
    void this.#probe(elapsedMs / period.jobsPerSlot, waitingCount);
  }

  /** @param jobMs The time from one job of a slot to its next. */
  async #probe(jobMs: number, waitingCount: number): Promise<void> {
    this.#state = "probing";
    let roundTripMs = Number.POSITIVE_INFINITY;
    for (let index = 0; index < probeCount; index++) {
      const startMs = systemClock.nowMs();
      const info = await this.#owner.info();
      roundTripMs = Math.min(roundTripMs, systemClock.nowMs() - startMs);
      const isQuick = roundTripMs < Math.max(roundTripMsMin, jobMs / 2);
      if (isQuick || info === undefined || isAtLimit(info)) {
        this.#state = "watching";
        return;
      }
    }
    this.#state = "reported";
    this.#owner.limited(roundTripMs, waitingCount);
  }
}
