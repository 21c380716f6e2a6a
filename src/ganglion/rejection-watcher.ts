/** Reports failed sends whose promise the caller has ignored. */
import { CoalescedImmediate } from "../io/immediate.ts";
import type { TrackedRejection } from "../util/waiting/tracked-rejection.ts";

/** Reports rejections that are still unhandled at the end of the event-loop tick. */
export class RejectionWatcher<Place> {
  readonly #report: (cause: unknown, context: Place) => void;
  readonly #turn = new CoalescedImmediate(() => this.check());
  #watched: { readonly refusal: TrackedRejection; readonly place: Place }[] = [];

  constructor(report: (cause: unknown, context: Place) => void) {
    this.#report = report;
  }

  watch(rejection: TrackedRejection, context: Place): void {
    this.#watched.push({ refusal: rejection, place: context });
    this.#turn.schedule();
  }

  /** Immediately reports the rejections that are still unhandled. */
  check(): void {
    this.#turn.cancel();
    const watched = this.#watched;
    this.#watched = [];
    for (const { refusal: rejection, place: context } of watched) {
      if (!rejection.isHandled) this.#report(rejection.cause, context);
    }
  }
}
