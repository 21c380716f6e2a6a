/**
 * Replays kept values to a reactant, one at a time and only while the reactant is idle. The values
 * therefore take no room in its queue, and a slow reactant loses none.
 */

import type { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { DeliveryRecorder, Receptor } from "../../core/receptor.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import { senderKeyOf } from "./out-of-order-filter.ts";

export interface PendingValue {
  readonly value: unknown;
  readonly impulse: Impulse;
}

export class SnapshotReplay {
  readonly #neuron: Neuron;
  readonly #receptor: Receptor;
  readonly #recorder: DeliveryRecorder;
  readonly #isKept: (waiting: PendingValue) => boolean;
  /** The newest value of each sender and key. */
  readonly #waiting = new Map<string, PendingValue & { readonly context: AsyncContext }>();
  #isRunning = false;

  /** @param isKept Whether a value that has waited is still current. */
  constructor(
    neuron: Neuron,
    receptor: Receptor,
    recorder: DeliveryRecorder,
    isKept: (waiting: PendingValue) => boolean,
  ) {
    this.#neuron = neuron;
    this.#receptor = receptor;
    this.#recorder = recorder;
    this.#isKept = isKept;
  }

  add(value: unknown, impulse: Impulse): void {
    const waiting = { value, impulse, context: captureContext() };
    this.#waiting.set(senderKeyOf(this.#neuron, value, impulse), waiting);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (const slot of this.#waiting.keys()) {
      await this.#receptor.idle();
      if (this.#receptor.isClosed) return;
      // A newer value may have replaced it meanwhile.
      const waiting = this.#waiting.get(slot);
      this.#waiting.delete(slot);
      if (waiting === undefined || !this.#isKept(waiting)) continue;
      const { value, impulse, context } = waiting;
      void context.runInAsyncScope(() => this.#receptor.take(value, impulse, this.#recorder));
    }
    this.#isRunning = false;
  }
}
