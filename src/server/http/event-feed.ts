/**
 * The numbered events of one subscription. It outlives its streams, so that a client can resume.
 *
 * Each event takes its payload and 400 bytes of the log. Entries are not logged, because every new
 * stream begins with the current ones. Of the feeds without a stream, the oldest is dropped first.
 */
import type { Subscription } from "../../core/subscription.ts";
import { matches, type TopicPattern } from "../../core/topic.ts";
import type { Grant } from "../../ganglion/websocket/permissions.ts";
import { randomUint32 } from "../../io/entropy.ts";
import { type EventStream, eventOf, type PendingEvent, type ServerEvent } from "./event-stream.ts";

/** An event that no snapshot repeats. A message is decoded only if a client reads it. */
export interface LoggedEvent {
  readonly payloadBytes: number;
  readonly read: PendingEvent;
}

const logBytesMax = 512 * 1024;
/** The estimated memory of a logged event without its payload. */
const overheadBytes = 400;

export class EventFeed {
  readonly target: TopicPattern;
  readonly grant: Grant;
  readonly streams: Set<EventStream> = new Set();
  /** The subscriptions to the changes of kept values, by topic. */
  readonly changes: Map<string, Subscription> = new Map();
  /** Tells its ids from those of other feeds, and of earlier runs of the gateway. */
  readonly #prefix = `${randomUint32().toString(36)}-`;
  readonly #log: LoggedEvent[] = [];
  #logBytes = 0;
  #count = 0;

  constructor(target: TopicPattern, grant: Grant) {
    this.target = target;
    this.grant = grant;
  }

  /** The id of the last logged event. */
  get id(): string {
    return this.#idOf(this.#count);
  }

  has(topic: string): boolean {
    return matches(this.target, topic) && this.grant.receive.has(topic);
  }

  /** @param read Gives the event to the streams that are open now. */
  append(event: LoggedEvent, read: PendingEvent = event.read): void {
    this.#count += 1;
    this.#log.push(event);
    this.#logBytes += event.payloadBytes + overheadBytes;
    while (this.#logBytes > logBytesMax)
      this.#logBytes -= (this.#log.shift()?.payloadBytes ?? 0) + overheadBytes;
    this.broadcast(read);
  }

  /** Sends an event without logging it. */
  broadcast(read: PendingEvent): void {
    if (this.streams.size === 0) return;
    const event = read();
    for (const stream of this.streams) stream.send(() => event, this.id);
  }

  /** Sends the events after `lastId`, and `loss` for those that the log lacks. */
  resume(stream: EventStream, lastId: string): void {
    const seenCount = Number.parseInt(lastId.slice(this.#prefix.length), 10);
    const isKnown = seenCount >= 0 && seenCount <= this.#count && this.#idOf(seenCount) === lastId;
    const lossOf = (count: number): ServerEvent => eventOf("loss", { count, reason: "reconnect" });
    if (!isKnown) return stream.send(lossOf(0), this.id);
    const evictedCount = this.#count - this.#log.length;
    if (seenCount < evictedCount)
      stream.send(lossOf(evictedCount - seenCount), this.#idOf(evictedCount));
    for (const [index, event] of this.#log.entries()) {
      const count = evictedCount + index + 1;
      if (count > seenCount) stream.send(event.read, this.#idOf(count), true);
    }
  }

  close(): void {
    for (const subscription of this.changes.values()) subscription.unsubscribe();
    for (const stream of this.streams) stream.end();
  }

  #idOf(count: number): string {
    return `${this.#prefix}${count}`;
  }
}
