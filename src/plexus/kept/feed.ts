/**
 * Replays kept values to a reactant, one at a time and only while the reactant is idle. The values
 * therefore take no room in its queue, and a slow reactant loses none.
 */

import type { Impulse } from "../../impulse.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import type { Neuron } from "../../neuron.ts";
import type { Ledger, Receptor } from "../../receptor.ts";
import { placeOf } from "./newest-only.ts";

export interface Waiting {
  readonly value: unknown;
  readonly impulse: Impulse;
}

export class Feed {
  readonly #neuron: Neuron;
  readonly #receptor: Receptor;
  readonly #ledger: Ledger;
  readonly #isKept: (waiting: Waiting) => boolean;
  /** The newest value of each sender and key. */
  readonly #waiting = new Map<string, Waiting & { readonly context: AsyncContext }>();
  #isRunning = false;

  /** @param isKept Whether a value that has waited is still current. */
  constructor(
    neuron: Neuron,
    receptor: Receptor,
    ledger: Ledger,
    isKept: (waiting: Waiting) => boolean,
  ) {
    this.#neuron = neuron;
    this.#receptor = receptor;
    this.#ledger = ledger;
    this.#isKept = isKept;
  }

  take(value: unknown, impulse: Impulse): void {
    const waiting = { value, impulse, context: captureContext() };
    this.#waiting.set(placeOf(this.#neuron, value, impulse), waiting);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (const place of this.#waiting.keys()) {
      await this.#receptor.idle();
      if (this.#receptor.isClosed) return;
      // A newer value may have replaced it meanwhile.
      const waiting = this.#waiting.get(place);
      this.#waiting.delete(place);
      if (waiting === undefined || !this.#isKept(waiting)) continue;
      const { value, impulse, context } = waiting;
      void context.runInAsyncScope(() => this.#receptor.take(value, impulse, this.#ledger));
    }
    this.#isRunning = false;
  }
}
