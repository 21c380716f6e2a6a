/** Followed: the kept values of one neuron, for all states and reactants here that follow them. */

import { originOfText, textOfOrigin } from "../../identity.ts";
import { Impulse } from "../../impulse.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import type { Neuron } from "../../neuron.ts";
import type { ReadyOutput } from "../../protocol/kept/talk.ts";
import { View } from "../../protocol/kept/view.ts";
import type { Ledger } from "../../receptor.ts";
import type { SourceEntry, StateReadiness, StateSource } from "../../state.ts";
import { Registration, type Subscription } from "../../subscription.ts";
import { callSafely } from "../../waiting/call-safely.ts";
import type { Waiting } from "./feed.ts";
import { StoredValue } from "./stored-value.ts";

/** The most values that are kept, of all senders together. */
export const followedValuesMax = 100_000;

/** Gets the values that are kept, as they come. */
export type Taker = (value: unknown, impulse: Impulse) => void;

export class Followed {
  readonly neuron: Neuron;
  /** Where failures are counted. */
  readonly ledger: Ledger;
  readonly view: View<unknown>;
  readonly ready: Promise<StateReadiness>;
  /** How many kept values have arrived. */
  keptCount = 0;
  /** True once all senders have sent what they keep, or were given up. */
  hasHeardAll = false;
  /** Resolves when the senders know that their messages are wanted here. */
  inEffect: Promise<void> = Promise.resolve();
  #isReady: (readiness: StateReadiness) => void = () => {};
  #failed: (cause: Error) => void = () => {};
  readonly #watchers = new Map<Registration, (key: string) => unknown>();
  /** The keys whose listeners are about to be called, with the context of the last change. */
  readonly #changed = new Map<string, AsyncContext>();
  /** The states and reactants that use it. */
  readonly #users = new Set<object | Taker>();
  /** Takers that were not given a stale value, by key. They get it if it is certain again. */
  readonly #withheld = new Map<Taker, Set<string>>();
  readonly #unused: () => void;
  readonly #stored: StoredValue;

  /**
   * @param own The id of the plexus.
   * @param unused Called when the last user has gone.
   */
  constructor(neuron: Neuron, own: string, ledger: Ledger, unused: () => void) {
    this.neuron = neuron;
    this.ledger = ledger;
    this.#stored = new StoredValue(own);
    this.#unused = unused;
    this.view = new View(followedValuesMax, (key) => {
      this.#stored.end();
      this.#change(key);
    });
    this.ready = new Promise((resolve, reject) => {
      this.#isReady = resolve;
      this.#failed = reject;
    });
    // If nobody reads `ready`, its failure is not an unhandled rejection.
    this.ready.catch(() => {});
  }

  becameReady({ isSure, missing }: ReadyOutput): void {
    this.#isReady({ isComplete: isSure, missingCount: missing.length });
  }

  /** Adds a user, until `leave`. */
  add(user: object | Taker): void {
    this.#users.add(user);
  }

  leave(user: object | Taker): void {
    // "as": a state has nothing there.
    this.#withheld.delete(user as Taker);
    if (this.#users.delete(user) && this.#users.size === 0) this.#unused();
  }

  /** Gives it the existing values, except those of senders that may be gone. */
  tellAll(taker: Taker): void {
    const { entry, impulse: stored } = this.#stored;
    if (entry && stored) taker(entry.value, stored);
    const withheld = new Set<string>();
    this.#withheld.set(taker, withheld);
    for (const key of [...this.view.keys]) this.#tellTaker(taker, key, withheld);
  }

  /**
   * Whether a value that has waited for a taker still holds. If its sender may be gone, the taker gets
   * it once that is certain again.
   */
  isKept(taker: Taker, { value, impulse: { label } }: Waiting): boolean {
    if (this.#stored.entry?.value === value) return true;
    const key = this.neuron.keyOf(value);
    const sender = label && textOfOrigin(label);
    const entry = this.view.all(key).find((each) => {
      const isSame = label ? each.sequence === label.sequence : Object.is(each.value, value);
      return each.sender === sender && isSame;
    });
    if (entry?.isStale === true) this.#withheld.get(taker)?.add(key);
    return entry?.isStale === false;
  }

  #tellTaker(taker: Taker, key: string, withheld: Set<string>): void {
    for (const { value, sender, sequence, isStale } of this.view.all(key)) {
      if (isStale) {
        withheld.add(key);
        continue;
      }
      const impulse = Impulse.ofValue(this.neuron, value);
      if (sender !== undefined) impulse.label = { ...originOfText(sender), sequence, hops: 0 };
      taker(value, impulse);
    }
  }

  /** True while the last message that a server has stored would be useful. */
  get wantsStored(): boolean {
    return this.hasHeardAll && this.#stored.isWanted;
  }

  /** A server has stored this. If there are keys, only the senders know what is still valid. */
  tookStored(value: unknown, impulse: Impulse): void {
    if (this.neuron.keyOf(value) !== "" || !this.#stored.take(value, impulse)) return;
    this.#change("");
    this.took(value, impulse);
  }

  /** A sender has sent all that it keeps. */
  told(sender: string): void {
    if (this.#stored.told(sender)) this.#change("");
  }

  /** A kept value has arrived. */
  took(value: unknown, impulse: Impulse): void {
    this.keptCount += 1;
    for (const user of this.#users) if (typeof user === "function") user(value, impulse);
  }

  /** Nothing changes any more. @param why Rejects `ready`, if that still waits. */
  end(why: Error): void {
    this.#failed(why);
    this.#users.clear();
    for (const registration of [...this.#watchers.keys()]) registration.unsubscribe();
  }

  /** The side of a state. */
  sourceFor<T>(): StateSource<T> {
    const user = {};
    this.add(user);
    const own = new Set<Subscription>();
    // "as": by contract, what comes under the neuron's topic is a T.
    const view = this.view as View<T>;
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
      watch: (changed, tellsAll) => {
        const subscription: Registration = new Registration(() => {
          this.#watchers.delete(subscription);
          own.delete(subscription);
        });
        this.#watchers.set(subscription, changed);
        own.add(subscription);
        if (!this.#users.has(user)) subscription.unsubscribe();
        else if (tellsAll) for (const key of [...keys()]) this.#tell(changed, key);
        return subscription;
      },
      close: () => {
        for (const subscription of [...own]) subscription.unsubscribe();
        this.leave(user);
      },
    };
  }

  /** Listeners are called soon, but not while the protocol is running, because they may transmit. */
  #change(key: string): void {
    if (this.#changed.size === 0) queueMicrotask(() => this.#tellChanges());
    this.#changed.set(key, captureContext());
  }

  #tellChanges(): void {
    for (const [key, context] of this.#changed) {
      this.#changed.delete(key);
      context.runInAsyncScope(() => this.#tellChange(key));
    }
  }

  #tellChange(key: string): void {
    for (const changed of [...this.#watchers.values()]) this.#tell(changed, key);
    for (const [taker, withheld] of this.#withheld) {
      if (withheld.delete(key)) this.#tellTaker(taker, key, withheld);
    }
  }

  #tell(changed: (key: string) => unknown, key: string): void {
    callSafely(
      () => changed(key),
      (cause) => this.ledger.reactantFailed(cause),
    );
  }
}
