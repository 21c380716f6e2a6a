/** Reports failed sends whose promise the caller has ignored. */
import { Turn } from "../io/turn.ts";
import type { Refusal } from "../waiting/refusal.ts";

/** Reports rejections that are still unhandled at the end of the event-loop tick. */
export class RefusalWatch<Place> {
  readonly #tell: (cause: unknown, place: Place) => void;
  readonly #turn = new Turn(() => this.look());
  #watched: { readonly refusal: Refusal; readonly place: Place }[] = [];

  constructor(tell: (cause: unknown, place: Place) => void) {
    this.#tell = tell;
  }

  watch(refusal: Refusal, place: Place): void {
    this.#watched.push({ refusal, place });
    this.#turn.ask();
  }

  /** Immediately reports the rejections that are still unhandled. */
  look(): void {
    this.#turn.cancel();
    const watched = this.#watched;
    this.#watched = [];
    for (const { refusal, place } of watched) {
      if (!refusal.isHeard) this.#tell(refusal.cause, place);
    }
  }
}
