/**
 * The local copy of one neuron's kept values, shared by all states and reactants that subscribe to
 * it.
 */

import { Impulse } from "../../impulse.ts";
import { originOfText, textOfOrigin } from "../../impulse-id.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import type { Neuron } from "../../neuron.ts";
import type { ReadyOutput } from "../../protocol/kept/kept-protocol.ts";
import { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import type { DeliveryRecorder } from "../../receptor.ts";
import type { SourceEntry, StateReadiness, StateSource } from "../../state.ts";
import { Registration, type Subscription } from "../../subscription.ts";
import { callSafely } from "../../waiting/call-safely.ts";
import { defer } from "../defer.ts";
import { ServerStoredValue } from "./server-stored-value.ts";
import type { PendingValue } from "./snapshot-replay.ts";

/** The most values that a replica holds, of all senders together. */
export const replicaValuesMax = 100_000;

/** Receives kept values as they arrive. */
export type ValueListener = (value: unknown, impulse: Impulse) => void;

export class Replica {
  readonly neuron: Neuron;
  /** Where failures are counted. */
  readonly recorder: DeliveryRecorder;
  readonly view: SubscriberView<unknown>;
  readonly ready: Promise<StateReadiness>;
  /** How many kept values have arrived. */
  keptCount = 0;
  /** True once all senders have sent their snapshots, or have timed out. */
  isSynced = false;
  /** Resolves when the subscription to the live messages is in effect at the senders. */
  inEffect: Promise<void> = Promise.resolve();
  #resolveReady: (readiness: StateReadiness) => void = () => {};
  #rejectReady: (cause: Error) => void = () => {};
  readonly #watchers = new Map<Registration, (key: string) => unknown>();
  /** The keys whose listeners are about to be called, with the context of the last change. */
  readonly #changed = new Map<string, AsyncContext>();
  /** The states and reactants that use this replica. */
  readonly #users = new Set<object | ValueListener>();
  /**
   * The keys whose stale values a listener has not been given. It gets them if they become fresh.
   */
  readonly #withheld = new Map<ValueListener, Set<string>>();
  readonly #onUnused: () => void;
  readonly #stored: ServerStoredValue;

  /**
   * @param ownId The id of this plexus.
   * @param onUnused Called when the last user has been removed.
   */
  constructor(neuron: Neuron, ownId: string, recorder: DeliveryRecorder, onUnused: () => void) {
    this.neuron = neuron;
    this.recorder = recorder;
    this.#stored = new ServerStoredValue(ownId);
    this.#onUnused = onUnused;
    this.view = new SubscriberView(replicaValuesMax, (key) => {
      this.#stored.end();
      this.#change(key);
    });
    this.ready = new Promise((resolve, reject) => {
      this.#resolveReady = resolve;
      this.#rejectReady = reject;
    });
    // If the program never reads `ready`, its failure must not be an unhandled rejection.
    this.ready.catch(() => {});
  }

  becameReady({ isSure, missing }: ReadyOutput): void {
    this.#resolveReady({ isComplete: isSure, missingCount: missing.length });
  }

  /** Adds a user, until `remove`. */
  add(user: object | ValueListener): void {
    this.#users.add(user);
  }

  remove(user: object | ValueListener): void {
    // "as": a state has no entry in this map.
    this.#withheld.delete(user as ValueListener);
    if (this.#users.delete(user) && this.#users.size === 0) this.#onUnused();
  }

  /** Passes the existing values to a listener, except the stale ones. */
  replayAll(listener: ValueListener): void {
    const { entry, impulse: stored } = this.#stored;
    if (entry && stored) listener(entry.value, stored);
    const withheld = new Set<string>();
    this.#withheld.set(listener, withheld);
    for (const key of [...this.view.keys]) this.#replayKey(listener, key, withheld);
  }

  /**
   * Whether a value that has waited for a listener is still current. If it is stale, the listener
   * gets it once it is fresh again.
   */
  isKept(listener: ValueListener, { value, impulse: { label } }: PendingValue): boolean {
    if (this.#stored.entry?.value === value) return true;
    const key = this.neuron.keyOf(value);
    const sender = label && textOfOrigin(label);
    const entry = this.view.all(key).find((each) => {
      const isSame = label ? each.sequence === label.sequence : Object.is(each.value, value);
      return each.sender === sender && isSame;
    });
    if (entry?.isStale === true) this.#withheld.get(listener)?.add(key);
    return entry?.isStale === false;
  }

  #replayKey(listener: ValueListener, key: string, withheld: Set<string>): void {
    for (const { value, sender, sequence, isStale } of this.view.all(key)) {
      if (isStale) {
        withheld.add(key);
        continue;
      }
      const impulse = Impulse.ofValue(this.neuron, value);
      if (sender !== undefined) impulse.label = { ...originOfText(sender), sequence, hops: 0 };
      listener(value, impulse);
    }
  }

  /** True while a message stored by a server would be used. */
  get wantsStored(): boolean {
    return this.isSynced && this.#stored.isWanted;
  }

  /**
   * Accepts a message that a server has stored, unless it has a key: only the senders know which
   * keys are still valid.
   */
  storedReceived(value: unknown, impulse: Impulse): void {
    if (this.neuron.keyOf(value) !== "" || !this.#stored.take(value, impulse)) return;
    this.#change("");
    this.valueReceived(value, impulse);
  }

  /** A snapshot of this sender has arrived. */
  snapshotReceived(sender: string): void {
    if (this.#stored.snapshotReceived(sender)) this.#change("");
  }

  /** A kept value has arrived. */
  valueReceived(value: unknown, impulse: Impulse): void {
    this.keptCount += 1;
    for (const user of this.#users) if (typeof user === "function") user(value, impulse);
  }

  /** Ends all subscriptions. @param error Rejects `ready`, if that is still pending. */
  end(error: Error): void {
    this.#rejectReady(error);
    this.#users.clear();
    for (const registration of [...this.#watchers.keys()]) registration.unsubscribe();
  }

  /** Creates the source that a `State` reads from. */
  sourceFor<T>(): StateSource<T> {
    const user = {};
    this.add(user);
    const own = new Set<Subscription>();
    // "as": by contract, the values of the neuron's topic have the type T.
    const view = this.view as SubscriberView<T>;
    const stored = (): SourceEntry<T> | undefined =>
      this.#stored.entry as SourceEntry<T> | undefined;
    const storedFor = (key: string): SourceEntry<T> | undefined =>
      key === "" ? stored() : undefined;
    const keys = (): Iterable<string> => (stored() ? [""] : view.keys);
    return {
      ready: this.ready,
      get keys() {
        return keys();
      },
      get keyCount() {
        return stored() ? 1 : view.keyCount;
      },
      current: (key) => storedFor(key) ?? view.current(key),
      all: (key) => {
        const entry = storedFor(key);
        return entry ? [entry] : view.all(key);
      },
      watch: (changed, includesExisting) => {
        const subscription: Registration = new Registration(() => {
          this.#watchers.delete(subscription);
          own.delete(subscription);
        });
        this.#watchers.set(subscription, changed);
        own.add(subscription);
        if (!this.#users.has(user)) subscription.unsubscribe();
        else if (includesExisting) for (const key of [...keys()]) this.#notify(changed, key);
        return subscription;
      },
      close: () => {
        for (const subscription of [...own]) subscription.unsubscribe();
        this.remove(user);
      },
    };
  }

  /** Calls the listeners in a microtask, not while the protocol runs, because they may transmit. */
  #change(key: string): void {
    if (this.#changed.size === 0) defer(() => this.#notifyChanges());
    this.#changed.set(key, captureContext());
  }

  #notifyChanges(): void {
    for (const [key, context] of this.#changed) {
      this.#changed.delete(key);
      context.runInAsyncScope(() => this.#notifyChange(key));
    }
  }

  #notifyChange(key: string): void {
    for (const changed of [...this.#watchers.values()]) this.#notify(changed, key);
    for (const [listener, withheld] of this.#withheld) {
      if (withheld.delete(key)) this.#replayKey(listener, key, withheld);
    }
  }

  #notify(changed: (key: string) => unknown, key: string): void {
    callSafely(
      () => changed(key),
      (cause) => this.recorder.reactantFailed(cause),
    );
  }
}
