/** Tracks the reactants of one ganglion, from `react` until `unsubscribe` or `close`. */

import { roles } from "../core/delivery.ts";
import { closeWithin } from "../core/linger.ts";
import type { Receptor } from "../core/receptor.ts";
import { Registration, type Subscription } from "../core/subscription.ts";
import type { Synapse } from "../core/synapse.ts";
import type { TopicPattern } from "../core/topic.ts";
import { ClosedError } from "../util/errors.ts";
import type { SynapseTable } from "./synapse-table.ts";

/** What `Subscriptions` needs from its ganglion. */
export interface SubscriptionsOwner {
  /** Called when a topic or pattern gets its first reactant, or loses its last. */
  interestChanged(target: TopicPattern, wanted: boolean): void;
  /** Called with the new number of reactants of a topic or pattern, and whether all are states. */
  counted(target: TopicPattern, count: number, forStates: boolean): void;
  /** Resolves when senders know of the subscription; see `Subscription.ready`. */
  inEffect(target: TopicPattern): Promise<void>;
  /** Called when a reactant for this topic or pattern was added or removed. */
  changed(target: TopicPattern): void;
}

/** @typeParam S The ganglion's per-topic state. */
export class Subscriptions<S extends Synapse> {
  readonly #synapses: SynapseTable<S>;
  readonly #owner: SubscriptionsOwner;
  readonly #open = new Map<Registration, Receptor>();
  readonly #countByTarget = new Map<TopicPattern, number>();
  readonly #stateCountByTopic = new Map<string, number>();
  /** The error for senders that are still blocked when the ganglion closes. */
  #end: ClosedError | undefined;

  constructor(synapses: SynapseTable<S>, owner: SubscriptionsOwner) {
    this.#synapses = synapses;
    this.#owner = owner;
  }

  /** Connects `receptor` to the messages of `synapse`. */
  add(synapse: S, receptor: Receptor, signal: AbortSignal | undefined): Subscription {
    synapse.connect(receptor);
    return this.#register(synapse.topic, receptor, signal, () => synapse.disconnect(receptor));
  }

  /** Connects `receptor` to all topics that match `pattern`, including future ones. */
  addPattern(
    pattern: TopicPattern,
    receptor: Receptor,
    signal: AbortSignal | undefined,
  ): Subscription {
    this.#synapses.addPattern(pattern, receptor);
    const remove = (): void => this.#synapses.removePattern(receptor);
    return this.#register(pattern, receptor, signal, remove);
  }

  /** The topics and patterns that have reactants. */
  get targets(): Iterable<TopicPattern> {
    return this.#countByTarget.keys();
  }

  /** Resolves when all reactants have finished their pending messages, or at `endsMs`. */
  async settle(endsMs: number): Promise<void> {
    const idle = Promise.all([...this.#open.values()].map((receptor) => receptor.idle()));
    await closeWithin(endsMs, async (lingerOver) => {
      await Promise.race([idle, lingerOver]);
    });
  }

  /** Ends all subscriptions. */
  end(): void {
    this.#end = new ClosedError("the ganglion was closed while the message waited");
    for (const registration of [...this.#open.keys()]) registration.unsubscribe();
  }

  #register(
    target: TopicPattern,
    receptor: Receptor,
    signal: AbortSignal | undefined,
    remove: () => void,
  ): Subscription {
    this.#count(target, receptor, 1);
    const registration: Registration = new Registration(
      () => {
        this.#open.delete(registration);
        remove();
        this.#count(target, receptor, -1);
        this.#owner.changed(target);
        receptor.close(this.#end);
      },
      () => this.#owner.inEffect(target),
    );
    this.#open.set(registration, receptor);
    if (signal !== undefined) registration.endBy(signal);
    this.#owner.changed(target);
    return registration;
  }

  #count(target: TopicPattern, { role }: Receptor, change: 1 | -1): void {
    const count = addTo(this.#countByTarget, target, change);
    const stateCount = addTo(this.#stateCountByTopic, target, role === roles.state ? change : 0);
    if (count === (change === 1 ? 1 : 0)) this.#owner.interestChanged(target, change === 1);
    this.#owner.counted(target, count, count === stateCount);
  }
}

function addTo(counts: Map<string, number>, key: string, change: number): number {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
  return count;
}
