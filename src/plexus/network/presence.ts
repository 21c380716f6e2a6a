/** Presence: describes this plexus to others as long as somebody looks. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import { Portrait, type Sitter } from "./portrait.ts";

/** A new type is seen within this time. */
const lookIntervalMs = 100;
/** With more types it looks less often. */
const typesPerMs = 100;

export class Presence implements ControlHandler {
  readonly #router: ControlRouter;
  readonly #portrait: Portrait;
  #isKnown = false;
  /** When it last looked for a newcomer. */
  #askedMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(sitter: Sitter, router: ControlRouter) {
    this.#router = router;
    this.#portrait = new Portrait(sitter);
    router.serve(networkTopic);
  }

  /**
   * Somebody looks.
   * @param isNew True for a newcomer, who gets the current state. Others get changes only.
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
    // The connections decide whether the process stays alive.
    this.#timer.unref();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
