/** Presence: describes this plexus to others as long as somebody looks. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { Shelf } from "../../protocol/kept/shelf.ts";
import { Portrait, type Sitter } from "./portrait.ts";

/** What it needs to tell. */
export interface PresenceOwner {
  keepOn(shelf: Shelf): void;
  /** Sends at once what was changed on the shelf after a message. */
  tellNews(after: number): void;
  isWatched(): boolean;
}

/** A new type is seen within this time. */
const lookIntervalMs = 100;
/** With more types it looks less often. */
const typesPerMs = 100;

export class Presence {
  readonly #owner: PresenceOwner;
  readonly #portrait: Portrait;
  #isKnown = false;
  /** When it last looked for a newcomer. */
  #askedMs = Number.NEGATIVE_INFINITY;
  #timer: ClockTimer | undefined;

  constructor(sitter: Sitter, owner: PresenceOwner) {
    this.#owner = owner;
    this.#portrait = new Portrait(sitter);
  }

  /**
   * Somebody looks.
   * @param isNew True for a newcomer, who gets the current state. Others get changes only.
   */
  begin(isNew: boolean): void {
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
    if (!this.#isKnown) this.#owner.keepOn(shelf);
    else if (isNews) this.#owner.tellNews(latest);
    this.#isKnown = true;
    const { isPartial, seenCount } = this.#portrait;
    const delayMs = isPartial ? 1 : Math.max(lookIntervalMs, seenCount / typesPerMs);
    this.#timer = systemClock.startTimer(delayMs, () => {
      this.#timer = undefined;
      if (this.#owner.isWatched()) this.#look();
      else this.#portrait.clear();
    });
    // The connections decide whether the process stays alive.
    this.#timer.unref();
  }

  close(): void {
    this.#timer?.cancel();
  }
}
