/**
 * The kept values of a plexus, as far as they work without the protocol code: the last-value cache, and states
 * whose code is still loading.
 */
import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Reactant, ReactOptions } from "../core/reactant.ts";
import { Receptor } from "../core/receptor.ts";
import { checkedKey, State, type StateSource } from "../core/state.ts";
import type { Subscription } from "../core/subscription.ts";
import type { KeptLimits } from "../protocol/kept/topic-cache.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import { settleAll, type Wait } from "../util/waiting/wait.ts";
import { isReserved } from "./control/reserved-topics.ts";
import type { PlexusHost } from "./host.ts";
import type { Control } from "./internals.ts";
import { checkKept, checkStore, differentKeepError } from "./kept/checks.ts";
import type { EarlyMessage } from "./kept/kept-values.ts";
import { LastValueCache } from "./kept/last-value-cache.ts";
import { OutOfOrderFilter } from "./kept/out-of-order-filter.ts";
import { PendingSource } from "./kept/pending-source.ts";
import type { Replay } from "./kept/replay.ts";
import type { Store } from "./kept/store.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";

/** How many messages a state buffers while its code is loading. */
const earlyMax = 10_000;

export class KeptFacade {
  /** Created with the first kept message, or when the control code is loaded. */
  cache: LastValueCache | undefined;
  /** Resolves when all states have their sources. Undefined while none is waiting for its code. */
  loading: Wait;
  readonly #host: PlexusHost;
  readonly #control: Control;
  readonly #limits: KeptLimits;

  constructor(host: PlexusHost, control: Control, limits: KeptLimits) {
    this.#host = host;
    this.#control = control;
    this.#limits = limits;
  }

  /** True once the plexus has sent a kept value. */
  get isPublisher(): boolean {
    return (this.cache?.topics.size ?? 0) > 0;
  }

  obtainCache(): LastValueCache {
    this.cache ??= new LastValueCache(this.#host, this.#limits);
    return this.cache;
  }

  /** Restores the values of a store. @throws {StoreError | UsageError} */
  restore(store: Store, synapseOf: (topic: string) => PlexusSynapse): void {
    this.obtainCache().open(checkStore(store), synapseOf);
  }

  /** Called the first time the plexus sees a neuron with `keep`. */
  register(neuron: Neuron, synapse: PlexusSynapse): void {
    const knowsMore = neuron.isDurable || (synapse.kept?.usesSentKeys && !neuron.usesSentKeys);
    if (knowsMore && synapse.kept?.hasKeys === neuron.hasKeys) synapse.kept = neuron;
    synapse.kept ??= neuron;
    this.cache?.store?.check(neuron);
  }

  /** A value that the only transport must not send would stay, and leave after the next login. */
  checkSendable({ routes: { ganglia }, topic }: PlexusSynapse): void {
    const refusal = ganglia.length === 1 ? ganglia[0]?.control?.refusalOf?.(topic) : undefined;
    if (refusal !== undefined) throw refusal;
  }

  /** Waits for all, and then for the servers to confirm the withdrawals of kept values. */
  settle(waits: readonly Wait[]): Promise<void> {
    const settled = settleAll(waits);
    return this.cache?.confirmWithdrawals(settled) ?? settled;
  }

  keep(synapse: PlexusSynapse, impulse: Impulse, replay?: Replay): Wait {
    const wasPublisher = this.isPublisher;
    const wait = this.obtainCache().keep(synapse, impulse, replay);
    if (!wasPublisher && this.isPublisher) this.#control.loadIfNeeded(true);
    return wait;
  }

  withdraw(neuron: Neuron, key: string | undefined): boolean {
    const synapse = this.#synapseOf("withdraw", neuron);
    const given = checkedKey("withdraw", neuron, key);
    return this.obtainCache().withdraw(synapse, neuron, given);
  }

  markStale(neuron: Neuron, key: string | undefined): boolean {
    const synapse = this.#synapseOf("markStale", neuron);
    return this.obtainCache().markStale(synapse, checkedKey("markStale", neuron, key));
  }

  forget(synapse: PlexusSynapse | undefined, key: string): void {
    if (synapse !== undefined) this.cache?.forget(synapse, key);
  }

  state<T>(neuron: Neuron<T>): State<T> {
    this.#synapseOf("state", neuron);
    const pending = this.#sourceOf(neuron);
    return new State<T>(neuron, new PendingSource(pending, this.obtainCache().viewOf(neuron)));
  }

  /** Implements `react` with the option `kept`. */
  react<T>(neuron: Neuron<T>, reactant: Reactant<T>, options: ReactOptions): Subscription {
    this.#synapseOf("react with the option kept", neuron);
    const newest = new OutOfOrderFilter(neuron);
    const call: Reactant<T> = (value, impulse) => {
      return newest.admits(value, impulse) ? reactant(value, impulse) : undefined;
    };
    const receptor = new Receptor(neuron, call, options);
    const subscription = this.#host.addReceptor(neuron, receptor, options.signal);
    void this.#control.whenLoaded(({ kept }) => kept.replay(neuron, receptor, subscription));
    return subscription;
  }

  /**
   * @throws {UsageError} if the neuron has no `keep`, or its topic already has another kind of
   *   `keep` here.
   * @throws {ClosedError}
   */
  #synapseOf(call: string, neuron: Neuron): PlexusSynapse {
    checkKept(call, neuron);
    const synapse = this.#host.synapseOf(neuron);
    if (synapse.kept?.hasKeys === neuron.hasKeys) return synapse;
    throw differentKeepError(neuron);
  }

  /** Loads the source of a new state, and buffers the messages of its topic meanwhile. */
  #sourceOf<T>(neuron: Neuron<T>): Promise<StateSource<T>> {
    // Non-plexo senders do not repeat the messages that arrive while the code is loading.
    const early = new Set<EarlyMessage>();
    const buffer = (value: T, impulse: Impulse): void => {
      if (this.#control.services?.kept.hasReplica(neuron.name) === true) return;
      early.add({ value, impulse });
      evictOldest(early, earlyMax);
    };
    const buffering = isReserved(neuron.name)
      ? undefined
      : this.#host.addReceptor(neuron, new Receptor(neuron, buffer, {}));
    const pending = this.#control
      .load()
      .then(({ kept }) => kept.sourceOf(neuron, early))
      .finally(() => buffering?.unsubscribe());
    if (buffering !== undefined) this.#holdTransmitsUntil(pending);
    return pending;
  }

  /** States get their sources in the order of their creation, so the newest one stands for all. */
  #holdTransmitsUntil(pending: Promise<unknown>): void {
    const release = (): void => {
      if (this.loading === loading) this.loading = undefined;
    };
    const loading = pending.then(release, release);
    this.loading = loading;
  }
}
