/** The local subscribers (receptors) of one topic in one ganglion, and delivery to them. */

import type { Codec } from "../codec/codec.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import type { Impulse } from "./impulse.ts";
import type { DropReason } from "./incident.ts";
import type { Patience } from "./queue.ts";
import type { DeliveryRecorder, Receptor } from "./receptor.ts";
import { Counters } from "./stats.ts";

// Shared by all topics, because an empty list per topic would make every message touch more memory.
const none: readonly Receptor[] = [];

/**
 * Counts the outcome of each delivery. `Synapse`, the only direct subclass, reports the failures.
 */
export abstract class ReceptorSet extends Counters implements DeliveryRecorder {
  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  /**
   * The receptor, while there is only one. Most topics have just one, and a Set would need more
   * memory than the rest of the synapse.
   */
  private sole: Receptor | undefined;
  /** All receptors, while there are several. */
  #several: Set<Receptor> | undefined;
  /**
   * `#several` as an array, rebuilt at the first delivery after a change. A reactant may subscribe
   * or unsubscribe during its call, and thousands may come and go between two deliveries.
   */
  #inOrder: readonly Receptor[] | undefined;

  get hasReceptors(): boolean {
    return this.sole !== undefined || this.#several !== undefined;
  }

  get receptorCount(): number {
    return this.sole === undefined ? (this.#several?.size ?? 0) : 1;
  }

  get receptors(): readonly Receptor[] {
    if (this.sole !== undefined) return [this.sole];
    if (this.#several === undefined) return none;
    this.#inOrder ??= [...this.#several];
    return this.#inOrder;
  }

  connect(receptor: Receptor): void {
    if (!this.hasReceptors) {
      this.sole = receptor;
      return;
    }
    this.#several ??= new Set(this.receptors);
    this.#several.add(receptor);
    this.sole = undefined;
    this.#inOrder = undefined;
  }

  disconnect(receptor: Receptor): void {
    if (this.sole === receptor) this.sole = undefined;
    if (!this.#several?.delete(receptor)) return;
    this.#inOrder = undefined;
    if (this.#several.size > 1) return;
    [this.sole] = this.#several;
    this.#several = undefined;
  }

  abstract reactantFailed(cause: unknown, impulse?: Impulse): void;
  abstract dropped(reason: DropReason, count?: number, cause?: unknown): void;
  abstract unreadable(impulse: Impulse, cause: unknown): void;

  /**
   * Passes `impulse` to each receptor, in subscription order. If decoding fails, raw receptors
   * still get the bytes.
   * @returns A promise if the sender must wait for room in a receptor's queue.
   */
  transduce(impulse: Impulse, patience?: Patience): Wait {
    const sole = this.sole;
    if (sole === undefined) return this.transduceToAll(impulse, patience);
    impulse.claim();
    if (sole.neuron !== undefined && impulse.holdsSentValue) {
      return sole.take(impulse.sentValue, impulse, this, patience);
    }
    return this.transduceTo(sole, impulse, patience);
  }

  /** Like `transduce`, for a message that may have an audience because it has been at a transport. */
  transduceToAudience(impulse: Impulse, patience?: Patience): Wait {
    const { audience } = impulse;
    const { sole } = this;
    if (audience === 0 || (sole !== undefined && (sole.role & audience) !== 0)) {
      return this.transduce(impulse, patience);
    }
    if (this.hasReceptors) impulse.claim();
    const receptors = this.receptors.filter(({ role }) => (role & audience) !== 0);
    return this.transduceToAll(impulse, patience, receptors);
  }

  private transduceTo(receptor: Receptor, impulse: Impulse, patience: Patience | undefined): Wait {
    const { neuron } = receptor;
    let input: unknown;
    try {
      input = neuron === undefined ? impulse.bytes : impulse.valueBy(neuron);
    } catch (cause) {
      this.unreadable(impulse, cause);
      receptor.missed?.(impulse, cause);
      return undefined;
    }
    return receptor.take(input, impulse, this, patience);
  }

  private transduceToAll(
    impulse: Impulse,
    patience: Patience | undefined,
    receptors = this.receptors,
  ): Wait {
    if (receptors.length > 0) impulse.claim();
    const { holdsSentValue, sentValue } = impulse;
    let wait: Wait;
    let failed: Codec<unknown> | "bytes" | undefined;
    let failure: unknown;
    // An indexed loop, because an iterator adds a third to the cost of an in-process message.
    for (let index = 0; index < receptors.length; index++) {
      const receptor = receptors[index] as Receptor;
      const neuron = receptor.neuron;
      let input = sentValue;
      if (neuron === undefined || !holdsSentValue) {
        const wanted = neuron?.codec ?? "bytes";
        if (wanted === failed) {
          receptor.missed?.(impulse, failure);
          continue;
        }
        try {
          input = neuron === undefined ? impulse.bytes : impulse.valueBy(neuron);
        } catch (cause) {
          if (failed === undefined) this.unreadable(impulse, cause);
          failed = wanted;
          failure = cause;
          receptor.missed?.(impulse, cause);
          continue;
        }
      }
      const each = receptor.take(input, impulse, this, patience);
      if (each !== undefined) wait = joinWaits(wait, each);
    }
    return wait;
  }
}
