/** Reports failed sends whose promise the caller has ignored. */
import { Turn } from "../io/turn.ts";
import type { Refusal } from "../waiting/refusal.ts";

/** Reports rejections that are still unhandled at the end of the event-loop tick. */
export class RejectionWatcher<Place> {
  readonly #report: (cause: unknown, context: Place) => void;
  readonly #turn = new Turn(() => this.check());
  #watched: { readonly refusal: Refusal; readonly place: Place }[] = [];

  constructor(report: (cause: unknown, context: Place) => void) {
    this.#report = report;
  }

  watch(rejection: Refusal, context: Place): void {
    this.#watched.push({ refusal: rejection, place: context });
    this.#turn.ask();
  }

  /** Immediately reports the rejections that are still unhandled. */
  check(): void {
    this.#turn.cancel();
    const watched = this.#watched;
    this.#watched = [];
    for (const { refusal: rejection, place: context } of watched) {
      if (!rejection.isHeard) this.#report(rejection.cause, context);
    }
  }
}
