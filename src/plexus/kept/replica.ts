/**
 * The local copy of one neuron's kept values, shared by all states and reactants that subscribe to
 * it.
 */

import { Impulse } from "../../core/impulse.ts";
import { originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { DeliveryRecorder } from "../../core/receptor.ts";
import type { SourceEntry, StateReadiness, StateSource } from "../../core/state.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import type { ClockTimer } from "../../io/clock.ts";
import { systemClock } from "../../io/clock.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import type { ReadyOutput } from "../../protocol/kept/kept-protocol.ts";
import { type SenderStaleReason, SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import { sendersMax } from "../../protocol/kept/topic-subscriber.ts";
import { UsageError } from "../../util/errors.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";
import { defer } from "../defer.ts";
import { ServerValues, type ServerValuesOwner } from "./server-values.ts";
import type { PendingValue } from "./snapshot-replay.ts";

/** The most values that a replica holds, of all senders together. */
const replicaValuesMax = 100_000;

/** Receives kept values as they arrive. */
export type ValueListener = (value: unknown, impulse: Impulse) => void;

/** What a replica needs from its plexus. */
export interface ReplicaOwner extends Pick<ServerValuesOwner, "covers" | "failed"> {
  /** The last user has been removed. */
  unused(): void;
}

/** Also reports the changes of senders. */
class ReportingView extends SubscriberView<unknown> {
  /** A sender's name arrives after its first values. That changes entries, but is no `change` event. */
  renamed: (() => void) | undefined;
  senderLost: ((sender: string) => void) | undefined;

  override setStale(sender: string, isStale: boolean, reason?: SenderStaleReason): void {
    super.setStale(sender, isStale, reason);
    if (isStale) this.senderLost?.(sender);
  }

  override setName(sender: string, name: string | undefined): void {
    if (name !== undefined && name !== this.nameOf(sender)) this.renamed?.();
    super.setName(sender, name);
  }
}

export class Replica {
  readonly neuron: Neuron;
  /** Where failures are counted. */
  readonly recorder: DeliveryRecorder;
  readonly view: SubscriberView<unknown>;
  readonly stored: ServerValues;
  readonly expiry: Expiry;
  readonly ready: Promise<StateReadiness>;
  /** How many kept values have arrived. */
  keptCount = 0;
  /** True once all senders have sent their snapshots, or have timed out. */
  isSynced = false;
  /** Resolves when the subscription to the live messages is in effect at the senders. */
  inEffect: Promise<void> = Promise.resolve();
  #readiness: StateReadiness | undefined;
  readonly #observers = new Observers((cause) => this.recorder.reactantFailed(cause));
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
  readonly #owner: ReplicaOwner;

  constructor(neuron: Neuron, recorder: DeliveryRecorder, owner: ReplicaOwner) {
    this.neuron = neuron;
    this.recorder = recorder;
    this.#owner = owner;
    const changed = (key: string): void => {
      this.stored.replaced(key);
      this.#change(key);
    };
    const view = new ReportingView(replicaValuesMax, changed, () => Date.now());
    view.renamed = () => this.#observers.changed();
    // Deferred, because the protocol is still running, and listeners may transmit.
    view.senderLost = (sender) => defer(() => this.stored.senderLost(sender));
    this.view = view;
    this.expiry = new Expiry(this.view);
    this.stored = new ServerValues({
      ...owner,
      neuron,
      view: this.view,
      hasRoom: (reservedCount = 0) => {
        const hasRoom = this.#keyCount + reservedCount < replicaValuesMax;
        if (!hasRoom) this.droppedAsFull();
        return hasRoom;
      },
      added: ({ key, value, impulse }, isForReactants) => {
        this.#change(key);
        if (isForReactants) this.valueReceived(value, impulse);
      },
      removed: (key) => this.#change(key),
    });
    this.ready = new Promise((resolve, reject) => {
      this.#resolveReady = resolve;
      this.#rejectReady = reject;
    });
    // If the program never reads `ready`, its failure must not be an unhandled rejection.
    this.ready.catch(() => {});
  }

  becameReady({ isSure, missing }: ReadyOutput): void {
    this.#readiness ??= { isComplete: isSure, missingCount: missing.length };
    this.#resolveReady(this.#readiness);
    this.#observers.changed();
  }

  /** Adds a user, until `remove`. */
  add(user: object | ValueListener): void {
    this.#users.add(user);
  }

  remove(user: object | ValueListener): void {
    // "as": a state has no entry in this map.
    this.#withheld.delete(user as ValueListener);
    if (this.#users.delete(user) && this.#users.size === 0) this.#owner.unused();
  }

  /** Passes the existing values to a listener, except the stale ones. */
  replayAll(listener: ValueListener): void {
    for (const { value, impulse } of this.stored.byKey.values()) listener(value, impulse);
    const withheld = new Set<string>();
    this.#withheld.set(listener, withheld);
    for (const key of [...this.view.keys]) this.#replayKey(listener, key, withheld);
  }

  /**
   * Whether a value that has waited for a listener is still current. If it is stale, the listener
   * gets it once it is fresh again.
   */
  isKept(listener: ValueListener, { value, impulse }: PendingValue): boolean {
    const { label } = impulse;
    const key = this.neuron.keyOfReceived(value, impulse.key);
    if ((this.stored.byKey.get(key) ?? this.stored.byKey.get(""))?.impulse === impulse) return true;
    const sender = label && textOfOrigin(label);
    const entry = this.view.all(key).find((each) => {
      const isSame = label ? each.sequence === label.sequence : Object.is(each.value, value);
      return each.sender === sender && isSame;
    });
    if (entry?.isStale === true) this.#withheld.get(listener)?.add(key);
    return entry?.isStale === false;
  }

  #replayKey(listener: ValueListener, key: string, withheld: Set<string>): void {
    for (const { value, sender, sequence, isStale, details } of this.view.all(key)) {
      if (isStale) {
        withheld.add(key);
        continue;
      }
      const impulse = Impulse.ofValue(this.neuron, value);
      impulse.mark({ key: this.neuron.hasKeys ? key : undefined, sentAtMs: details?.sentAtMs });
      if (sender !== undefined) impulse.label = { ...originOfText(sender), sequence, hops: 0 };
      listener(value, impulse);
    }
  }

  get #keyCount(): number {
    return this.view.keyCount + this.stored.byKey.size;
  }

  /** Counts a value for which there was no room. */
  droppedAsFull(): void {
    const { name: topic } = this.neuron;
    const cause = new UsageError(
      `the state of ${topic} is full (at most ${replicaValuesMax} values and ${sendersMax} senders); ` +
        "the senders have to withdraw some values",
      { details: { topic, followedValuesMax: replicaValuesMax, sendersMax } },
    );
    this.recorder.dropped("queue-full", 1, cause);
  }

  /** A kept value has arrived. */
  valueReceived(value: unknown, impulse: Impulse): void {
    this.keptCount += 1;
    for (const user of this.#users) if (typeof user === "function") user(value, impulse);
  }

  /** Ends all subscriptions. @param error Rejects `ready`, if that is still pending. */
  end(error: Error): void {
    this.#rejectReady(error);
    this.stored.close();
    this.expiry.stop();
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
    const stored = this.stored.byKey;
    const storedFor = (key: string): SourceEntry<T> | undefined =>
      stored.get(key) as SourceEntry<T> | undefined;
    const keys = (): Iterable<string> =>
      stored.size > 0 ? [...stored.keys(), ...view.keys] : view.keys;
    const keyCount = (): number => this.#keyCount;
    const readiness = (): StateReadiness | undefined => this.#readiness;
    const observers = this.#observers;
    return {
      ready: this.ready,
      get readiness() {
        return readiness();
      },
      get version() {
        return observers.version;
      },
      get keys() {
        return keys();
      },
      get keyCount() {
        return keyCount();
      },
      current: (key) => storedFor(key) ?? view.current(key),
      all: (key) => {
        const entry = storedFor(key);
        return entry ? [entry] : view.all(key);
      },
      nameOf: (sender) => view.nameOf(sender),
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
      observe: (changed) => (this.#users.has(user) ? observers.add(user, changed) : () => {}),
      touch: () => observers.changed(),
      close: () => {
        for (const subscription of [...own]) subscription.unsubscribe();
        this.remove(user);
        observers.removeAllOf(user);
      },
    };
  }

  /** Calls the listeners in a microtask, not while the protocol runs, because they may transmit. */
  #change(key: string): void {
    this.#observers.changed();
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

/** Each check scans all values. Pausing for 1 ms per this many keys keeps that below 10 % of the CPU. */
const keysPerPauseMs = 500;

/** Marks the values of a replica as stale when their `staleAfterMs` has passed. */
class Expiry {
  readonly #view: SubscriberView<unknown>;
  #timer: ClockTimer | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(view: SubscriberView<unknown>) {
    this.#view = view;
  }

  /** A value that expires has arrived for this key. It may have expired already. */
  added(key: string): void {
    this.#checkAt(this.#view.expire(systemClock.nowMs(), key));
  }

  #checkAt(dueMs: number): void {
    if (dueMs >= this.#dueMs || this.#isStopped) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    const delayMs = Math.max(dueMs - systemClock.nowMs(), this.#view.keyCount / keysPerPauseMs);
    this.#timer = systemClock.startTimer(Math.ceil(delayMs), () => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#checkAt(this.#view.expire(systemClock.nowMs()));
    });
    this.#timer.unref();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}

/**
 * The listeners of a replica that want to know only that something has changed.
 *
 * Each of them rebuilds a snapshot of all keys. So they are called once per event-loop tick: a
 * microtask would run after each `await transmit`.
 */
class Observers {
  /** The number of changes so far. */
  version = 0;
  /** The state to which each listener belongs. */
  readonly #owners = new Map<() => void, object>();
  readonly #failed: (cause: unknown) => void;
  readonly #notification = new CoalescedImmediate(() => {
    for (const call of [...this.#owners.keys()]) if (this.#owners.has(call)) call();
  });

  constructor(failed: (cause: unknown) => void) {
    this.#failed = failed;
  }

  /** @returns A function that removes the listener. */
  add(owner: object, listener: () => unknown): () => void {
    // A call stands for many messages, so it gets the context of none of them.
    const context = captureContext();
    const call = (): void => context.runInAsyncScope(() => callSafely(listener, this.#failed));
    this.#owners.set(call, owner);
    return () => void this.#owners.delete(call);
  }

  /** Removes the listeners of a state, and reports the last changes to them. */
  removeAllOf(owner: object): void {
    for (const [call, each] of this.#owners) {
      if (each !== owner) continue;
      this.#owners.delete(call);
      call();
    }
  }

  changed(): void {
    this.version += 1;
    if (this.#owners.size > 0) this.#notification.schedule();
  }
}
