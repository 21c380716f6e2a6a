/**
 * A reactant with the option `kept`. It gets the messages, and then the values of the state that it
 * lacks. Those come one at a time and only while it is idle, so they take no room in its queue.
 */

import { roles } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { isAnonymous, textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Reactant, ReactOptions } from "../../core/reactant.ts";
import { type DeliveryRecorder, Receptor } from "../../core/receptor.ts";
import { type AsyncContext, captureContext } from "../../io/async-context.ts";
import { nextImmediate } from "../../io/immediate.ts";
import {
  type FollowedState,
  HandlerFilter,
  type KeptMessageId,
} from "../../protocol/kept/handler-filter.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { durableIdOf } from "./store.ts";
import { StreamOrder } from "./stream-order.ts";

/** As many as a state has values. */
const declinedMax = 100_000;

type Value = ViewedValue<unknown>;

/** A value with the message that the reactant gets for it. */
export interface ReplayedValue {
  readonly value: unknown;
  readonly impulse: Impulse;
}

/** The replica, as one reactant sees it. */
export interface ReactantSource extends Omit<FollowedState<Value>, "hasKeys" | "isDurable"> {
  /** The first neuron of the topic in this plexus, whose keys the state has. */
  readonly neuron: Neuron;
  readonly recorder: DeliveryRecorder;
  readonly streamOrder: StreamOrder;
  /** The reactant gets no value of the state before it has resolved. */
  readonly start: Promise<void> | undefined;
  /** The durable value that only a server has. It takes precedence. */
  storedOf(key: string): ReplayedValue | undefined;
  impulseOf(value: Value): Impulse;
}

/** A key of which the reactant may lack a value. */
interface PendingKey {
  readonly context: AsyncContext;
  /** By sender, the messages from snapshots. Unlike the state's values, they have their traces. */
  impulses?: Map<string | undefined, Impulse>;
}

export class KeptReactant<T = unknown> {
  readonly receptor: Receptor;
  readonly #neuron: Neuron<T>;
  readonly #filter: HandlerFilter<Value>;
  readonly #streamOrder = new StreamOrder();
  /** Set by `follow`. */
  #source: ReactantSource | undefined;
  /** It has only keys of the state, which limits its size. */
  readonly #pending = new Map<string, PendingKey>();
  /** The stored values that the reactant has got, or must not get. */
  readonly #passed = new WeakSet<ReplayedValue>();
  /** The ids of the messages that its codec has refused or its queue has dropped. It does not get their values. */
  readonly #declined = new Set<string>();
  /** The message that is being replayed, and has passed the filter. */
  #replayed: Impulse | undefined;
  #isCatchingUp = false;

  constructor(neuron: Neuron<T>, reactant: Reactant<T>, options: ReactOptions) {
    this.#neuron = neuron;
    this.#filter = new HandlerFilter({
      hasKeys: neuron.hasKeys,
      isDurable: neuron.isDurable,
      valuesOf: (key) => this.#source?.valuesOf(key) ?? [],
      isUsable: (value) => this.#source?.isUsable(value) === true && !this.#hasDeclined(value),
      isOwn: (value) => this.#source?.isOwn(value) === true,
      isDisputed: (value) => this.#source?.isDisputed(value) === true,
    });
    const call: Reactant<T> = (value, impulse) =>
      impulse === this.#replayed || this.#admits(value, impulse)
        ? reactant(value, impulse)
        : undefined;
    const decline = (impulse: Impulse): void => this.#decline(impulse);
    this.receptor = new Receptor(neuron, call, options, decline);
    // The program has chosen to drop commands or readings. It must still end with the right setting.
    if (!neuron.isDurable) this.receptor.onDropped = decline;
    this.receptor.role = roles.state;
  }

  /** Connects it to the state, and delivers the values of these keys. */
  follow(source: ReactantSource, keys: Iterable<string>): void {
    this.#source = source;
    for (const key of keys) this.check(key);
  }

  /** A key has changed in the state, or the reactant has got a message with that key. */
  check(key: string): void {
    const source = this.#source;
    if (source === undefined) return;
    if (!this.#filter.observe(key) && source.storedOf(key) === undefined) {
      this.#pending.delete(key);
    } else if (!this.#pending.has(key)) {
      this.#pending.set(key, { context: captureContext() });
      if (!this.#isCatchingUp) void this.#catchUp(source);
    }
  }

  /** A value of the state has arrived in a snapshot, as this message. */
  snapshotReceived(key: string, sender: string, impulse: Impulse): void {
    const pending = this.#pending.get(key);
    if (pending === undefined) return;
    pending.impulses ??= new Map();
    pending.impulses.set(sender, impulse);
  }

  /** Omits a stored value, because the reactant gets its message from a stream. */
  skip(stored: ReplayedValue): void {
    this.#passed.add(stored);
  }

  #admits(value: T, impulse: Impulse): boolean {
    const key = this.#keyOf(value, impulse);
    if (!this.#streamOrder.admits(key, impulse)) return false;
    if (!this.#filter.admitsMessage(key, messageIdOf(impulse))) return false;
    this.check(key);
    return true;
  }

  #decline(impulse: Impulse): void {
    const { sender, sequence } = messageIdOf(impulse);
    evictOldest(this.#declined.add(durableIdOf(sender, sequence)), declinedMax);
  }

  #hasDeclined({ sender, sequence, details }: Value): boolean {
    if (this.#declined.size === 0) return false;
    return this.#declined.has(details.durableId ?? durableIdOf(sender, sender ? sequence : 0));
  }

  #keyOf(value: T, { key }: Impulse): string {
    try {
      return (this.#source?.neuron ?? this.#neuron).keyOfReceived(value, key);
    } catch {
      // The state's neuron may have another codec.
      return this.#neuron.keyOfReceived(value, key);
    }
  }

  async #catchUp(source: ReactantSource): Promise<void> {
    const { receptor } = this;
    this.#isCatchingUp = true;
    // This always yields, so the state and the reactant both have the message that is being delivered.
    await source.start;
    for (const key of this.#pending.keys()) {
      if (receptor.held?.isEmpty === false) {
        // Messages whose schema has just arrived go first. Those that still lack it hold up nothing,
        // unless the state has another neuron, and so may already have their values.
        await (source.neuron === this.#neuron ? nextImmediate() : receptor.held.idle());
      }
      while (receptor.isBusy) await receptor.callsEnded();
      if (receptor.isClosed) return;
      this.#replayNext(source, key);
    }
    this.#isCatchingUp = false;
  }

  #replayNext(source: ReactantSource, key: string): void {
    const pending = this.#pending.get(key);
    this.#pending.delete(key);
    const next = pending && this.#takeNext(source, key, pending);
    if (pending === undefined || next === undefined) return;
    // Each sender may have a value.
    if (!this.#neuron.hasKeys) this.#pending.set(key, pending);
    const { value, impulse } = next;
    this.#streamOrder.follow(key, source.streamOrder);
    this.#replayed = impulse;
    void pending.context.runInAsyncScope(() => this.receptor.take(value, impulse, source.recorder));
    this.#replayed = undefined;
  }

  #takeNext(source: ReactantSource, key: string, pending: PendingKey): ReplayedValue | undefined {
    const stored = source.storedOf(key);
    if (stored !== undefined) {
      if (this.#passed.has(stored)) return undefined;
      this.#passed.add(stored);
      return this.#filter.admitsStored(key, messageIdOf(stored.impulse)) ? stored : undefined;
    }
    const next = this.#filter.takeNext(key);
    if (next === undefined) return undefined;
    const received = pending.impulses?.get(next.sender);
    const isItsMessage = received?.label?.sequence === next.sequence;
    return { value: next.value, impulse: isItsMessage ? received : source.impulseOf(next) };
  }
}

export function messageIdOf({ label, version, changeId }: Impulse): KeptMessageId {
  if (label === undefined || isAnonymous(label)) return { sender: undefined, sequence: 0 };
  const details = changeId === undefined ? undefined : { changeId };
  return { sender: textOfOrigin(label), sequence: label.sequence, version, details };
}
