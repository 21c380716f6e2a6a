/**
 * Makes a subscription with `kept` to a durable type follow the state. Besides the messages, it gets
 * each fresh value that is not the last one that it has got of that key.
 */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { HandlerFilter, type StateValue } from "../../protocol/kept/handler-filter.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import type { Keys } from "./audience.ts";
import { sendKept } from "./initial-values.ts";
import type { MessageFeed, Subscriber } from "./message-feed.ts";
import type { Judged, StateFeed, StateReader } from "./state-feed.ts";

/** The state can be ahead of the messages, which the filter would then skip. So a key must be quiet first. */
const quietMs = 1_000;

interface FreshValue extends StateValue {
  readonly judged: Judged;
}

export class SettingsFollower implements StateReader {
  readonly keys: Keys;
  readonly #state: StateFeed;
  readonly #feed: MessageFeed;
  readonly #subscriber: Subscriber;
  readonly #filter: HandlerFilter<FreshValue>;
  /** When to compare each key with the state, earliest first. It has only keys of the state. */
  readonly #dueMs = new Map<string, number>();
  #timer: ClockTimer | undefined;

  /** Sends the fresh values immediately. */
  constructor(state: StateFeed, feed: MessageFeed, subscriber: Subscriber) {
    this.keys = subscriber.keys;
    this.#state = state;
    this.#feed = feed;
    this.#subscriber = subscriber;
    this.#filter = new HandlerFilter({
      hasKeys: state.replica.hasKeys,
      isDurable: true,
      valuesOf: (key) => state.freshOf(key).flatMap(freshValueOf),
      isUsable: () => true,
      isOwn: () => false,
      // A dispute seldom outlasts the quiet time, and its result is a further change.
      isDisputed: () => false,
    });
    for (const key of state.keysAmong(this.keys)) {
      // The subscriber gets a report in place of a value that it cannot read.
      for (const each of state.freshOf(key)) if (!each.payload) sendKept(each, feed, subscriber);
      this.#catchUp(key);
    }
    state.audience.add(this);
    subscriber.admits = (payload, message) => {
      const key = state.replica.keyOf(payload, message.key);
      if (key === undefined) return true;
      this.changed(key);
      // A message that is dropped does not count, so the state's value follows.
      return subscriber.isFull || this.#filter.admitsMessage(key, message.id);
    };
  }

  changed(key: string): void {
    this.#dueMs.delete(key);
    if (this.#state.source.current(key) === undefined) return;
    this.#dueMs.set(key, systemClock.nowMs() + quietMs);
    this.#timer ??= this.#startTimer(quietMs);
  }

  end(): void {
    this.#state.audience.delete(this);
    this.#timer?.cancel();
  }

  #startTimer(delayMs: number): ClockTimer {
    const timer = systemClock.startTimer(delayMs, () => this.#catchUpQuietKeys());
    timer.unref();
    return timer;
  }

  #catchUpQuietKeys(): void {
    const nowMs = systemClock.nowMs();
    for (const [key, dueMs] of this.#dueMs) {
      if (dueMs > nowMs) {
        this.#timer = this.#startTimer(Math.ceil(dueMs - nowMs));
        return;
      }
      this.#dueMs.delete(key);
      if (this.#feed.isHolding) this.changed(key);
      else this.#catchUp(key);
    }
    this.#timer = undefined;
  }

  #catchUp(key: string): void {
    while (!this.#subscriber.isFull) {
      const next = this.#filter.takeNext(key);
      if (next === undefined) break;
      sendKept(next.judged, this.#feed, this.#subscriber);
    }
    // Neither room in the queue nor the heartbeat that the filter waits for changes the key.
    if (this.#subscriber.isFull || this.#awaitsHeartbeat(key)) this.changed(key);
  }

  #awaitsHeartbeat(key: string): boolean {
    // "as": an entry that comes from a bucket has no doubts.
    const current = this.#state.source.current(key) as Partial<StateValue> | undefined;
    return current?.doubts?.mayBeWithdrawn === true;
  }
}

function freshValueOf(judged: Judged): FreshValue | [] {
  if (judged.payload === undefined) return [];
  // "as": only the values of senders can be fresh.
  const { sender, sequence, version, details, doubts } = judged.entry as ViewedValue<Uint8Array>;
  return { sender, sequence, version, details, doubts, isStale: false, judged };
}
