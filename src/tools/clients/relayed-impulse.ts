/** A payload that this process publishes for a client. */
import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";

export class RelayedImpulse extends Impulse {
  static override readonly name = "Impulse";
  readonly #sender: Neuron;
  readonly #lateSinceMs: number | undefined;

  /**
   * @param sender A neuron of bytes. The message has only its topic, because every plexus on the way
   *   would otherwise adopt the neuron, and announce the client's declaration as its own.
   * @param lateSinceMs When the client published it, by the monotonic clock; undefined for just now.
   */
  constructor(sender: Neuron, payload: Uint8Array, lateSinceMs: number | undefined) {
    super(sender.name, undefined, undefined, payload, undefined, 0);
    this.#sender = sender;
    this.#lateSinceMs = lateSinceMs;
  }

  override get heldAtMs(): number | undefined {
    return this.#lateSinceMs;
  }

  override valueBy<V>(neuron: Neuron<V>): V {
    return neuron === this.#sender ? neuron.codec.decode(this.bytes) : super.valueBy(neuron);
  }
}
