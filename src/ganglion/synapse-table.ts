/**
 * The synapses of one ganglion by topic, and the pattern subscriptions that apply to new topics.
 */

import { checkNeuronCopy, isQuestion, type Neuron, questionError } from "../core/neuron.ts";
import type { Receptor } from "../core/receptor.ts";
import type { Synapse } from "../core/synapse.ts";
import { isPattern, matches, type TopicPattern } from "../core/topic.ts";
import { wrongArgument } from "../util/checks/arguments.ts";
import { UsageError } from "../util/errors.ts";

export class SynapseTable<S extends Synapse> {
  readonly #make: (topic: string, neuron: Neuron | undefined) => S;
  readonly #named: (neuron: Neuron, synapse: S) => void;
  readonly #byTopic = new Map<string, S>();
  #last: S | undefined;
  #joinsNeurons = true;
  // The neurons created from each class. Transmitting an instance fails if there are several.
  readonly #byClass = new Map<unknown, Neuron[]>();
  readonly #patternReceptors = new Map<Receptor, TopicPattern>();
  /**
   * The first sequence number for new topics. A topic that returns after eviction must not reuse
   * the ids of its earlier messages.
   */
  #sequenceMin = 0;

  /** @param named Called the first time the table sees a neuron. */
  constructor(
    make: (topic: string, neuron: Neuron | undefined) => S,
    named: (neuron: Neuron, synapse: S) => void,
  ) {
    this.#make = make;
    this.#named = named;
  }

  values(): IterableIterator<S> {
    return this.#byTopic.values();
  }

  find(topic: string): S | undefined {
    // Usually the topic repeats, and a string comparison takes a fifth of the time of a lookup.
    if (this.#last?.topic === topic) return this.#last;
    const found = this.#byTopic.get(topic);
    if (found !== undefined) this.#last = found;
    return found;
  }

  /** Stops neurons from caching this table's synapses; see `Neuron.synapseIn`. */
  forgetNeurons(): void {
    this.#joinsNeurons = false;
    for (const synapse of this.values()) synapse.neuron?.leave(synapse);
  }

  /** The synapse of a topic, or those of all known topics that match a pattern. */
  matching(target: TopicPattern): S[] {
    if (isPattern(target)) return [...this.values()].filter(({ topic }) => matches(target, topic));
    const synapse = this.#byTopic.get(target);
    return synapse === undefined ? [] : [synapse];
  }

  /**
   * Returns the synapse of a topic. On first use, creates it and connects the matching pattern
   * subscriptions. The topic must be valid.
   */
  obtain(topic: string, neuron: Neuron | undefined): S {
    let synapse = this.#byTopic.get(topic);
    if (synapse === undefined) {
      synapse = this.#make(topic, neuron);
      synapse.startAt(this.#sequenceMin);
      this.#byTopic.set(topic, synapse);
      for (const [receptor, pattern] of this.#patternReceptors) {
        if (matches(pattern, topic)) synapse.connect(receptor);
      }
      if (synapse.neuron !== undefined) this.#remember(synapse.neuron, synapse);
    } else if (neuron !== undefined && neuron !== synapse.neuron) {
      synapse.neuron ??= neuron;
      if (neuron.codec !== synapse.neuron.codec) noteCodec(synapse, neuron.codec);
      this.#remember(neuron, synapse);
    }
    return synapse;
  }

  /** Evicts a topic that has no neuron. Its next message creates a new synapse. */
  forget(synapse: S): void {
    this.#byTopic.delete(synapse.topic);
    if (this.#last === synapse) this.#last = undefined;
    this.#sequenceMin = Math.max(this.#sequenceMin, synapse.unusedSequence);
  }

  /** True if the synapse has a neuron, or a reactant for exactly its topic. */
  isNamed({ neuron, receptorCount, topic }: S): boolean {
    return neuron !== undefined || receptorCount > this.#countPatternsFor(topic);
  }

  /** The topics that have reactants. */
  *wanted(): Generator<string> {
    for (const { topic, receptorCount } of this.values()) if (receptorCount > 0) yield topic;
  }

  /** How many reactants would get a message of the topic now. */
  receptorCount(topic: string): number {
    const synapse = this.#byTopic.get(topic);
    return synapse === undefined ? this.#countPatternsFor(topic) : synapse.receptorCount;
  }

  #countPatternsFor(topic: string): number {
    let count = 0;
    for (const pattern of this.#patternReceptors.values()) if (matches(pattern, topic)) count += 1;
    return count;
  }

  /** True if a pattern subscription matches the topic. */
  hasPatternFor(topic: string): boolean {
    for (const pattern of this.#patternReceptors.values()) if (matches(pattern, topic)) return true;
    return false;
  }

  /** Connects a receptor to all matching topics, including future ones. */
  addPattern(pattern: TopicPattern, receptor: Receptor): void {
    this.#patternReceptors.set(receptor, pattern);
    for (const synapse of this.matching(pattern)) synapse.connect(receptor);
  }

  removePattern(receptor: Receptor): void {
    this.#patternReceptors.delete(receptor);
    for (const synapse of this.#byTopic.values()) synapse.disconnect(receptor);
  }

  /**
   * The neuron of an instance's class, or else of its nearest base class that has one.
   * @throws {UsageError} if there is none, or more than one.
   */
  neuronOfInstance(instance: object): Neuron {
    const what = "the neuron given to transmit";
    if (typeof instance !== "object" || instance === null) {
      throw wrongArgument(what, instance, "a Neuron and a value, or an instance of a class");
    }
    for (
      let prototype: unknown = Object.getPrototypeOf(instance);
      prototype !== null;
      prototype = Object.getPrototypeOf(prototype)
    ) {
      const known = this.#byClass.get(prototype);
      if (known === undefined) continue;
      const [neuron, ...others] = known;
      if (neuron !== undefined && others.length === 0) return neuron;
      throw new UsageError(
        `class ${nameOfInstance(instance)} has ${known.length} neurons here: ` +
          `${known.join(", ")}; name the one to transmit on`,
        { details: { neurons: known.map((each) => each.name) } },
      );
    }
    checkNeuronCopy(what, instance);
    const className = nameOfInstance(instance);
    if (isQuestion(instance)) throw questionError(what, { className });
    throw new UsageError(
      `no neuron known here was made from class ${className || "without a name"}; ` +
        "use transmit(neuron, value), or adapt the neuron first",
      { details: { className } },
    );
  }

  #remember(neuron: Neuron, synapse: S): void {
    this.#named(neuron, synapse);
    if (synapse.neuron === neuron && this.#joinsNeurons) neuron.join(synapse);
    if (neuron.type === undefined) return;
    const known = this.#byClass.get(neuron.type.prototype) ?? [];
    if (known.some(({ name }) => name === neuron.name)) return;
    known.push(neuron);
    this.#byClass.set(neuron.type.prototype, known);
  }
}

/** A program that creates a new codec for each message creates equal ones, so a few are enough. */
const otherCodecsMax = 16;

function noteCodec(synapse: Synapse, codec: Neuron["codec"]): void {
  synapse.otherCodecs ??= new Set();
  if (synapse.otherCodecs.size < otherCodecsMax) synapse.otherCodecs.add(codec);
}

function nameOfInstance(instance: object): string {
  return instance.constructor?.name ?? "without a name";
}
