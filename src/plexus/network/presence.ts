/** Updates and publishes the description of this plexus periodically, as long as it is observed. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import { Portrait, type Sitter } from "./portrait.ts";

/** Observers see a new type within this time. */
const lookIntervalMs = 100;
/** With more types, updates are less frequent. */
const typesPerMs = 100;

export class Presence implements ControlHandler {
  readonly #router: ControlRouter;
  readonly #portrait: Portrait;
  #isKnown = false;
  /** When the description was last updated for a new observer. */
  #askedMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(sitter: Sitter, router: ControlRouter) {
    this.#router = router;
    this.#portrait = new Portrait(sitter);
    router.serve(networkTopic);
  }

  /**
   * An observer has subscribed, or renewed its subscription.
   * @param isNew True for a new observer, which gets a snapshot. The others get only changes.
   */
  subscriptionReceived(topic: string, isNew: boolean): void {
    if (topic !== networkTopic) return;
    const freshMs = this.#portrait.seenCount / typesPerMs;
    const isFresh = systemClock.nowMs() < this.#askedMs + freshMs;
    if (this.#timer !== undefined && (isFresh || !isNew)) return;
    this.#timer?.cancel();
    this.#look(true);
  }

  #look(isAsked = false): void {
    const { shelf } = this.#portrait;
    const { latest } = shelf;
    const nowMs = systemClock.nowMs();
    if (isAsked) this.#askedMs = nowMs;
    const isNews = this.#portrait.look(nowMs, isAsked);
    if (!this.#isKnown) this.#router.publish(networkTopic, shelf);
    else if (isNews) this.#router.publishChanges(networkTopic, latest);
    this.#isKnown = true;
    const { isPartial, seenCount } = this.#portrait;
    const delayMs = isPartial ? 1 : Math.max(lookIntervalMs, seenCount / typesPerMs);
    this.#timer = systemClock.startTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.#router.hasSubscribers(networkTopic)) this.#look();
      else this.#portrait.clear();
    });
    // Only connections keep the process alive.
    this.#timer.unref();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
