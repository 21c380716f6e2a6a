/** Caches the synapses of the topics that one peer has numbered for the compact form. */

/** @typeParam S The transport's per-topic state. */
export class NumberedSynapses<S> {
  #synapses: (S | undefined)[] = [];
  #generation: object | undefined;

  /**
   * The synapse of a topic; undefined until it was set.
   * @param place The topic's index in its `CompactReader`.
   * @param generation An object that is replaced when synapses are evicted, which invalidates the
   *   cache.
   */
  get(place: number, generation: object): S | undefined {
    return this.#generation === generation ? this.#synapses[place] : undefined;
  }

  /** Does nothing for index 0, which all topics without a number share. */
  set(place: number, generation: object, synapse: S): void {
    if (this.#generation !== generation) this.#synapses = [];
    this.#generation = generation;
    if (place !== 0) this.#synapses[place] = synapse;
  }
}
