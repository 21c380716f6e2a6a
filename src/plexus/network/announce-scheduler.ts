/**
 * Updates and publishes the description of this plexus periodically, as long as it is observed. It
 * publishes changed counters only while an observer wants them.
 */
import { alignedDelayMs } from "../../io/aligned-delay.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { Follow } from "../../protocol/kept/control-messages.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import { Announcer, type NodeInfo } from "./announcer.ts";

/** Observers that want counters see a new type within this time. */
const updateIntervalMs = 100;
/** For other observers, updates slow down after this time without a change. */
const settlingMs = 2_000;
/** A monitor waits a second for the description of a new type, so this must be shorter. */
const settledIntervalMs = 500;
/** With more types, updates are less frequent. */
const typesPerMs = 100;

export class AnnounceScheduler implements ControlHandler {
  declare readonly info: NodeInfo;
  readonly #router: ControlRouter;
  readonly #announcer: Announcer;
  #isPublished = false;
  #isClosed = false;
  /** When the description was last updated because of a subscription. */
  #requestedMs = Number.NEGATIVE_INFINITY;
  #changedMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(info: NodeInfo, router: ControlRouter) {
    this.info = info;
    this.#router = router;
    this.#announcer = new Announcer(info);
    router.serve(networkTopic);
  }

  /**
   * An observer has subscribed, or renewed its subscription.
   * @param isNew True for a new observer, which gets a snapshot. The others get only changes.
   */
  subscriptionReceived(topic: string, isNew: boolean, follow?: Follow): void {
    if (topic !== networkTopic || this.#isClosed) return;
    const { isCounting, seenCount } = this.#announcer;
    // The protocol has not recorded this `follow` yet.
    const isAsked = follow !== undefined && follow.leaseMs > 0 && follow.skipsCounters !== true;
    const counts = isAsked || this.#areCountersWanted();
    const isStart = this.#timer === undefined || (counts && !isCounting);
    const isFresh = systemClock.nowMs() < this.#requestedMs + seenCount / typesPerMs;
    // An observer that misses a type renews early, and should not wait for a slow update.
    if (!isStart && (isFresh || (!isNew && isCounting))) return;
    this.#timer?.cancel();
    this.#requestedMs = systemClock.nowMs();
    this.#update(isStart || isNew, counts);
  }

  #areCountersWanted(): boolean {
    return this.#router.counterReaders.size > 0 || this.#router.hasCounterSubscribers();
  }

  #update(isRequested = false, counts: boolean = this.#areCountersWanted()): void {
    const { cache } = this.#announcer;
    const { latest } = cache;
    const nowMs = systemClock.nowMs();
    this.#announcer.isCounting = counts;
    const hasChanged = this.#announcer.update(nowMs, isRequested);
    if (!this.#isPublished) this.#router.publish(networkTopic, cache);
    else if (hasChanged) this.#router.publishChanges(networkTopic, latest);
    this.#isPublished = true;
    if (hasChanged) this.#changedMs = nowMs;
    const { isPartial, seenCount } = this.#announcer;
    const isSettled = !counts && nowMs >= this.#changedMs + settlingMs;
    const intervalMs = isSettled ? alignedDelayMs(settledIntervalMs) : updateIntervalMs;
    const delayMs = isPartial ? 1 : Math.max(intervalMs, seenCount / typesPerMs);
    this.#timer = systemClock.startTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.#router.hasSubscribers(networkTopic)) this.#update();
      else this.#announcer.clear();
    });
    // Only connections keep the process alive.
    this.#timer.unref();
  }

  /** Sends the last counts, and the types that were first used since the last update. */
  closing(): void {
    const isObserved = this.#timer !== undefined && !this.#isClosed;
    this.#timer?.cancel();
    this.#isClosed = true;
    if (isObserved) this.#update(this.#announcer.isCounting);
  }

  close(): void {
    this.#timer?.cancel();
  }
}
