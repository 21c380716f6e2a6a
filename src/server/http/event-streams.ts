/**
 * Server-sent events: the changes of a kept type after its current values, or the messages of another type.
 *
 * A stream repeats an entry whose schema arrives late.
 */
import type { ServerResponse } from "node:http";
import { mayRead } from "../../core/rights.ts";
import type { StateEntry } from "../../core/state.ts";
import { isPattern, matches, type TopicPattern } from "../../core/topic.ts";
import type { Grant } from "../../ganglion/websocket/permissions.ts";
import type { LossEvent, MessageEvent } from "../../inspect/monitor/events.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { holdBursts } from "../catalog/burst-cache.ts";
import { valueJsonOf } from "../catalog/served-type.ts";
import { EventFeed, type LoggedEvent } from "./event-feed.ts";
import { EventStream, eventOf, type PendingEvent, type ServerEvent } from "./event-stream.ts";
import { Problem } from "./problem.ts";
import { entryJsonOf, type Values } from "./values.ts";

/** This many feeds without a stream keep logging, for clients that reconnect. */
const idleFeedsMax = 64;

export class EventStreams {
  readonly #view: Values;
  readonly #countMax: number;
  readonly #fellBehind: (topic: string, count: number) => void;
  /** Clients share a feed if they have the same target and may see the same events. */
  readonly #feeds = new Map<string, EventFeed>();
  readonly #idleNames = new Set<string>();
  #count = 0;
  #isClosed = false;

  constructor(view: Values, countMax: number, fellBehind: (topic: string, count: number) => void) {
    this.#view = view;
    this.#countMax = countMax;
    this.#fellBehind = fellBehind;
  }

  /** True if no stream is open, and none can be resumed. */
  get isUnused(): boolean {
    return this.#feeds.size === 0;
  }

  /**
   * @param lastId The id of the last event that a reconnecting client has received.
   * @throws {Problem} (rejects)
   */
  async open(
    target: TopicPattern,
    response: ServerResponse,
    grant: Grant,
    lastId: string | undefined,
  ): Promise<void> {
    const warnings = await this.#lookUp(target, grant);
    const completions = [...this.#view.states]
      .filter(([topic]) => matches(target, topic) && grant.receive.has(topic))
      .map(([topic, state]) => this.#view.isComplete(topic, state));
    const isComplete = (await Promise.all(completions)).every(Boolean);
    if (response.destroyed) return;
    if (this.#isClosed) throw new Problem(503, "nobody", "the gateway has closed");
    if (this.#count >= this.#countMax)
      throw new Problem(503, "busy", `${this.#count} event streams are open (clientsMax)`);
    const name = JSON.stringify([target, grant.receive.list, grant.isTrusted]);
    const feed = this.#feeds.get(name) ?? this.#startFeed(name, target, grant);
    const stream = new EventStream(response, grant, isPattern(target), this.#fellBehind);
    this.#idleNames.delete(name);
    feed.streams.add(stream);
    this.#count += 1;
    response.once("close", holdBursts());
    response.on("close", () => {
      this.#count -= 1;
      feed.streams.delete(stream);
      if (feed.streams.size === 0) this.#markIdle(name);
    });
    if (lastId) feed.resume(stream, lastId);
    for (const topic of feed.changes.keys()) this.#sendSnapshot(topic, stream, feed.id);
    stream.send(eventOf("ready", { isComplete, warnings }), feed.id);
  }

  /** The topic has become kept, or has got another limit or key. */
  followAgain(topic: string, goneKeys: readonly string[]): void {
    for (const feed of this.#feedsOf(topic)) {
      this.#follow(topic, feed);
      for (const key of goneKeys) feed.append(loggedWithdrawal(topic, key));
      for (const stream of feed.streams) this.#sendSnapshot(topic, stream, feed.id);
    }
  }

  /** The schema of an entry has arrived after the entry. */
  repeat(topic: string, entry: StateEntry<Uint8Array>): void {
    for (const feed of this.#feedsOf(topic)) feed.broadcast(this.#entryEvent(topic, entry));
  }

  receive(event: MessageEvent | LossEvent): void {
    if (this.isUnused) return;
    if (event.kind === "loss") return this.#receiveLoss(event);
    if (this.#view.states.has(event.topic)) return;
    const feeds = this.#feedsOf(event.topic).filter(({ grant }) => mayRead(grant, event.role));
    if (feeds.length === 0) return;
    const logged = this.#loggedMessage({ ...event, payload: new Uint8Array(event.payload) });
    let decoded: ReturnType<PendingEvent> | undefined;
    for (const feed of feeds) feed.append(logged, () => (decoded ??= logged.read()));
  }

  close(): void {
    this.#isClosed = true;
    for (const feed of this.#feeds.values()) feed.close();
    this.#feeds.clear();
  }

  /** A client may subscribe before any program uses the topic. @returns Warnings, if there are any. */
  async #lookUp(target: TopicPattern, grant: Grant): Promise<string[] | undefined> {
    try {
      const isVisible = (topic: string): boolean => grant.sees(topic);
      if (isPattern(target)) await this.#view.catalog.types();
      else await this.#view.lookUp(target, () => true, isVisible);
      return undefined;
    } catch (cause) {
      if (cause instanceof Problem && this.#view.catalog.serves(target)) return [cause.message];
      throw cause;
    }
  }

  #startFeed(name: string, target: TopicPattern, grant: Grant): EventFeed {
    const feed = new EventFeed(target, grant);
    this.#feeds.set(name, feed);
    for (const topic of this.#view.states.keys()) if (feed.has(topic)) this.#follow(topic, feed);
    return feed;
  }

  #markIdle(name: string): void {
    evictOldest(this.#idleNames.add(name), idleFeedsMax, (oldest) => {
      this.#feeds.get(oldest)?.close();
      this.#feeds.delete(oldest);
      this.#idleNames.delete(oldest);
    });
  }

  #feedsOf(topic: string): EventFeed[] {
    if (!this.#view.catalog.serves(topic)) return [];
    return [...this.#feeds.values()].filter((feed) => feed.has(topic));
  }

  #receiveLoss({ topic, count, reason }: LossEvent): void {
    const logged = { payloadBytes: 0, read: () => eventOf("loss", { count, reason }, topic) };
    // A state repairs its own gaps.
    for (const feed of topic === undefined ? this.#feeds.values() : this.#feedsOf(topic))
      if (!this.#view.states.has(topic ?? feed.target)) feed.append(logged);
  }

  #follow(topic: string, feed: EventFeed): void {
    const subscription = this.#view.states.get(topic)?.on("change", (change) => {
      if (change.isWithdrawn) feed.append(loggedWithdrawal(topic, change.key));
      else if (feed.streams.size > 0) feed.broadcast(this.#entryEvent(topic, change));
    });
    if (subscription === undefined) return;
    feed.changes.get(topic)?.unsubscribe();
    feed.changes.set(topic, subscription);
  }

  #sendSnapshot(topic: string, stream: EventStream, id: string): void {
    for (const entry of this.#view.states.get(topic)?.entries() ?? [])
      stream.send(this.#entryEvent(topic, entry), id, true);
  }

  #loggedMessage(event: MessageEvent): LoggedEvent {
    const { topic, payload, sender, schema } = event;
    const read = async (): Promise<ServerEvent> => {
      const decoded = await this.#view.decode(payload, event, schema);
      if (decoded === undefined) return eventOf("unreadable", { sender }, topic);
      return { name: "message", json: valueJsonOf(decoded, { sender }), topic };
    };
    return { payloadBytes: payload.length, read };
  }

  #entryEvent(topic: string, given: StateEntry<Uint8Array>): PendingEvent {
    const read = this.#view.readLater(topic, given);
    return async () => {
      const { entry, decoded } = await read();
      if (decoded === undefined) return eventOf("unreadable", { key: entry.key }, topic);
      return { name: "entry", json: entryJsonOf(entry, decoded), topic };
    };
  }
}

function loggedWithdrawal(topic: string, key: string): LoggedEvent {
  return { payloadBytes: key.length, read: () => eventOf("withdrawn", { key }, topic) };
}
