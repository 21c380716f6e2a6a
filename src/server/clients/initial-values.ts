/** Sends the kept values with which a subscription with `kept` begins, if its type is not durable. */
import type { SourceEntry } from "../../core/state.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { changeNameOf, type MessageFeed } from "./message-feed.ts";
import type { Judged, StateFeed } from "./state-feed.ts";
import type { Subscriber } from "./subscriber.ts";

/** An entry that comes from a bucket has no doubts. */
type Entry = SourceEntry<Uint8Array> & Partial<Pick<ViewedValue<unknown>, "doubts">>;

/**
 * Sends the fresh values now. A value whose sender is still unheard after an outage follows when it turns
 * fresh, because the subscriber has missed its message.
 * @returns A function that ends the wait for those values; undefined if there are none.
 */
export function sendInitialValues(
  state: StateFeed,
  feed: MessageFeed,
  subscriber: Subscriber,
): (() => void) | undefined {
  feed.namesChanges = true;
  const awaited = new Set<string>();
  for (const key of state.keysAmong(subscriber.keys)) {
    for (const value of state.freshOf(key)) sendKept(value, feed, subscriber);
    for (const entry of state.source.all(key)) if (isUnheard(entry)) awaited.add(idOf(entry));
  }
  if (awaited.size === 0) return undefined;
  const watch = state.source.watch((key) => {
    if (!state.source.all(key).some((entry) => awaited.has(idOf(entry)))) return;
    for (const value of state.freshOf(key)) {
      if (awaited.delete(idOf(value.entry))) sendKept(value, feed, subscriber);
    }
    if (awaited.size === 0) watch.unsubscribe();
  });
  return () => watch.unsubscribe();
}

export function sendKept(value: Judged, feed: MessageFeed, subscriber: Subscriber): void {
  const { entry, payload, incident } = value;
  const { key, sender, details } = entry;
  // "as": only the values of senders can be fresh.
  const change = feed.namesChanges ? changeNameOf(entry as ViewedValue<Uint8Array>) : undefined;
  const members = { sender, key: key || undefined, sentAtMs: details?.sentAtMs, change };
  subscriber.output.report(incident);
  if (payload !== undefined) subscriber.offer(feed.tailOf(payload, members));
  else if (incident === undefined) subscriber.miss();
}

function isUnheard({ doubts }: Entry): boolean {
  return doubts?.unheard !== undefined && doubts.sender === undefined;
}

function idOf({ sender, sequence }: Entry): string {
  return `${sender} ${sequence}`;
}
