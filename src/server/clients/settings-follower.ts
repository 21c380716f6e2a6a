/**
 * Makes the subscriptions with `kept` to a durable type follow the state. Besides the messages, each gets
 * every fresh value that is not the last one that it has got of that key.
 */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import {
  type FollowedState,
  HandlerFilter,
  type KeptMessageId,
  type StateValue,
} from "../../protocol/kept/handler-filter.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { sendKept } from "./initial-values.ts";
import type { MessageFeed } from "./message-feed.ts";
import type { Judged, StateFeed, StateReader } from "./state-feed.ts";
import type { Subscriber } from "./subscriber.ts";

/** The state can be ahead of the messages, and must not overtake them. So a key must be quiet first. */
const quietMs = 1_000;

interface FreshValue extends StateValue {
  readonly judged: Judged;
}

/**
 * Sends the fresh values now, and keeps the subscriber up to date.
 * @returns A function that ends that.
 */
export function followSettings(
  state: StateFeed,
  feed: MessageFeed,
  subscriber: Subscriber,
): () => void {
  const follower = (feed.follower ??= new SettingsFollower(state, feed));
  follower.add(subscriber);
  return () => follower.delete(subscriber);
}

/** One for each feed, so that its subscribers share the timer and the judging of values. */
export class SettingsFollower implements StateReader {
  readonly keys = "all";
  readonly #state: StateFeed;
  readonly #feed: MessageFeed;
  readonly #followed: FollowedState<FreshValue>;
  readonly #filters = new Map<Subscriber, HandlerFilter<FreshValue>>();
  /** When to compare each key with the state, earliest first. It has only keys of the state. */
  readonly #dueMs = new Map<string, number>();
  #timer: ClockTimer | undefined;
  /** The key that is being compared, with its fresh values. */
  #compared: { readonly key: string; readonly values: readonly FreshValue[] } | undefined;
  #lastMessageMs = Number.NEGATIVE_INFINITY;
  #highestMessageVersion = 0;

  constructor(state: StateFeed, feed: MessageFeed) {
    this.#state = state;
    this.#feed = feed;
    this.#followed = {
      hasKeys: state.replica.hasKeys,
      isDurable: true,
      valuesOf: (key) =>
        key === this.#compared?.key ? this.#compared.values : freshValuesOf(state.freshOf(key)),
      isUsable: () => true,
      isOwn: () => false,
      // A dispute seldom outlasts the quiet time, and its result is a further change.
      isDisputed: () => false,
    };
    state.audience.add(this);
  }

  add(subscriber: Subscriber): void {
    this.#filters.set(subscriber, new HandlerFilter(this.#followed));
    for (const key of this.#state.keysAmong(subscriber.keys)) {
      const fresh = this.#state.freshOf(key);
      // The subscriber gets a report in place of a value that it cannot read.
      for (const each of fresh) if (!each.payload) sendKept(each, this.#feed, subscriber);
      this.#compared = { key, values: freshValuesOf(fresh) };
      this.#catchUp(subscriber, key);
    }
    this.#compared = undefined;
  }

  delete(subscriber: Subscriber): void {
    this.#filters.delete(subscriber);
    if (this.#filters.size > 0) return;
    this.#feed.follower = undefined;
    this.#state.audience.delete(this);
    this.#timer?.cancel();
  }

  /** @returns The key under which the state has the message; undefined if it finds none. */
  messageReceived(
    payload: Uint8Array,
    sentKey: string | undefined,
    { version = 0 }: KeptMessageId,
  ): string | undefined {
    this.#lastMessageMs = systemClock.nowMs();
    this.#highestMessageVersion = Math.max(this.#highestMessageVersion, version);
    const key = this.#state.replica.keyOf(payload, sentKey);
    if (key !== undefined) this.changed(key);
    return key;
  }

  /** False if the subscriber has just got the message's value from the state. */
  admits(subscriber: Subscriber, key: string | undefined, message: KeptMessageId): boolean {
    const filter = this.#filters.get(subscriber);
    // A message that a full queue drops does not count, so the state's value follows.
    if (filter === undefined || key === undefined || subscriber.isFull) return true;
    return filter.admitsAnyOther(key, message);
  }

  changed(key: string): void {
    this.#dueMs.delete(key);
    if (this.#state.source.current(key) === undefined) return;
    this.#dueMs.set(key, systemClock.nowMs() + quietMs);
    this.#timer ??= this.#startTimer(quietMs);
  }

  #startTimer(delayMs: number): ClockTimer {
    const timer = systemClock.startTimer(delayMs, () => this.#compareQuietKeys());
    timer.unref();
    return timer;
  }

  #compareQuietKeys(): void {
    const nowMs = systemClock.nowMs();
    for (const [key, dueMs] of this.#dueMs) {
      if (dueMs > nowMs) {
        this.#timer = this.#startTimer(Math.ceil(dueMs - nowMs));
        return;
      }
      this.#dueMs.delete(key);
      if (this.#feed.audience.wants(key)) this.#compare(key, nowMs);
    }
    this.#timer = undefined;
  }

  #compare(key: string, nowMs: number): void {
    const values = freshValuesOf(this.#state.freshOf(key));
    // While only older messages arrive, as from a stream's backlog, that of this value may follow.
    const isAhead =
      nowMs < this.#lastMessageMs + quietMs &&
      values.some(({ version = 0 }) => version > this.#highestMessageVersion);
    if (isAhead || this.#feed.isHolding) return this.changed(key);
    this.#compared = { key, values };
    this.#feed.audience.visit(key, (subscriber) => this.#catchUp(subscriber, key));
    this.#compared = undefined;
    // The heartbeat that the filters wait for does not change the key.
    if (values.some(({ doubts }) => doubts.mayBeWithdrawn)) this.changed(key);
  }

  #catchUp(subscriber: Subscriber, key: string): void {
    const filter = this.#filters.get(subscriber);
    if (filter === undefined) return;
    while (filter.observe(key)) {
      if (subscriber.isFull) return this.changed(key);
      const next = filter.takeNext(key);
      if (next === undefined) return;
      sendKept(next.judged, this.#feed, subscriber);
    }
  }
}

function freshValuesOf(fresh: readonly Judged[]): FreshValue[] {
  return fresh.flatMap((judged) => {
    if (judged.payload === undefined) return [];
    // "as": only the values of senders can be fresh.
    const { sender, sequence, version, details, doubts } = judged.entry as ViewedValue<Uint8Array>;
    return { sender, sequence, version, details, doubts, isStale: false, judged };
  });
}
