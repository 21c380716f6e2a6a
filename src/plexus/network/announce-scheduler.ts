/** Updates and publishes the description of this plexus periodically, as long as it is observed. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import { Announcer, type NodeInfo } from "./announcer.ts";

/** Observers see a new type within this time. */
const updateIntervalMs = 100;
/** With more types, updates are less frequent. */
const typesPerMs = 100;

export class AnnounceScheduler implements ControlHandler {
  readonly #router: ControlRouter;
  readonly #announcer: Announcer;
  #isPublished = false;
  #isClosed = false;
  /** When the description was last updated for a new observer. */
  #requestedMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(info: NodeInfo, router: ControlRouter) {
    this.#router = router;
    this.#announcer = new Announcer(info);
    router.serve(networkTopic);
  }

  /**
   * An observer has subscribed, or renewed its subscription.
   * @param isNew True for a new observer, which gets a snapshot. The others get only changes.
   */
  subscriptionReceived(topic: string, isNew: boolean): void {
    if (topic !== networkTopic || this.#isClosed) return;
    const freshMs = this.#announcer.seenCount / typesPerMs;
    const isFresh = systemClock.nowMs() < this.#requestedMs + freshMs;
    if (this.#timer !== undefined && (isFresh || !isNew)) return;
    this.#timer?.cancel();
    this.#update(true);
  }

  #update(isRequested = false): void {
    const { cache } = this.#announcer;
    const { latest } = cache;
    const nowMs = systemClock.nowMs();
    if (isRequested) this.#requestedMs = nowMs;
    const hasChanged = this.#announcer.update(nowMs, isRequested);
    if (!this.#isPublished) this.#router.publish(networkTopic, cache);
    else if (hasChanged) this.#router.publishChanges(networkTopic, latest);
    this.#isPublished = true;
    const { isPartial, seenCount } = this.#announcer;
    const delayMs = isPartial ? 1 : Math.max(updateIntervalMs, seenCount / typesPerMs);
    this.#timer = systemClock.startTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.#router.hasSubscribers(networkTopic)) this.#update();
      else this.#announcer.clear();
    });
    // Only connections keep the process alive.
    this.#timer.unref();
  }

  /** Sends the types that were first used since the last update. */
  closing(): void {
    const isObserved = this.#timer !== undefined && !this.#isClosed;
    this.#timer?.cancel();
    this.#isClosed = true;
    if (isObserved) this.#update();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
