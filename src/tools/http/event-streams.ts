/** Server-sent events: the changes of a kept type after its current values, or the messages of another type. */
import type { ServerResponse } from "node:http";
import type { StateEntry } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { background, type ClockTimer } from "../../io/clock.ts";
import type { LossEvent, MessageEvent } from "../monitor/events.ts";
import { type Catalog, entryJsonOf } from "./catalog.ts";
import { type ServedType, valueJsonOf } from "./served-type.ts";

/** A reader may be this far behind, besides the current values. */
const backlogBytesMax = 4 * 1024 * 1024;
/** Keeps proxies from closing an idle stream, and shows a reader that the gateway is alive. */
const pingMs = 5_000;

class EventStream {
  readonly seesCalls: boolean;
  changes: Subscription | undefined;
  readonly #response: ServerResponse;
  readonly #fellBehind: (count: number) => void;
  /** Decoding is asynchronous, and the events keep their order. */
  #tail = Promise.resolve();
  #bytesMax = backlogBytesMax;
  #unsentCount = 0;
  #ping: Pick<ClockTimer, "cancel"> | undefined;

  constructor(response: ServerResponse, seesCalls: boolean, fellBehind: (count: number) => void) {
    this.seesCalls = seesCalls;
    this.#response = response;
    this.#fellBehind = fellBehind;
    response.writeHead(200, {
      "content-type": "text/event-stream",
      "cache-control": "no-store",
      "x-accel-buffering": "no",
    });
    response.on("close", () => this.#ping?.cancel());
    this.#sendPing();
  }

  send(event: string | Promise<string>, isSnapshot = false): void {
    this.#tail = this.#tail.then(async () => {
      const [text, response] = [await event, this.#response];
      if (text === "" || response.destroyed || response.writableEnded) return;
      if (isSnapshot) this.#bytesMax += 3 * text.length;
      this.#unsentCount += 1;
      if (response.writableLength <= this.#bytesMax)
        return void response.write(text, () => (this.#unsentCount -= 1));
      this.#fellBehind(this.#unsentCount);
      response.destroy();
    });
  }

  end(): void {
    this.#response.end();
  }

  #sendPing(): void {
    this.send(":\n\n");
    this.#ping = background.startTimer(pingMs, () => this.#sendPing());
  }
}

export class EventStreams {
  readonly #catalog: Catalog;
  readonly #fellBehind: (topic: string, count: number) => void;
  readonly #byTopic = new Map<string, Set<EventStream>>();
  count = 0;

  constructor(catalog: Catalog, fellBehind: (topic: string, count: number) => void) {
    this.#catalog = catalog;
    this.#fellBehind = fellBehind;
  }

  async open({ topic }: ServedType, response: ServerResponse, seesCalls: boolean): Promise<void> {
    const state = this.#catalog.states.get(topic);
    const isComplete = state === undefined || (await this.#catalog.isComplete(topic, state));
    if (response.destroyed) return;
    const stream = new EventStream(response, seesCalls, (count) => this.#fellBehind(topic, count));
    const streams = this.#byTopic.get(topic) ?? new Set();
    this.#byTopic.set(topic, streams.add(stream));
    this.count += 1;
    response.on("close", () => {
      this.count -= 1;
      streams.delete(stream);
      stream.changes?.unsubscribe();
    });
    this.#follow(topic, stream);
    stream.send(eventOf("ready", JSON.stringify({ isComplete })));
  }

  /** The topic has become kept, or has got another limit. */
  followAgain(topic: string): void {
    for (const stream of this.#byTopic.get(topic) ?? []) this.#follow(topic, stream);
  }

  /** The schema of an entry has arrived after the entry. */
  repeat(topic: string, entry: StateEntry<Uint8Array>): void {
    for (const stream of this.#byTopic.get(topic) ?? []) stream.send(this.#textOf(topic, entry));
  }

  receive(event: MessageEvent | LossEvent): void {
    const { topic } = event;
    if (event.kind === "loss") {
      const text = eventOf("loss", JSON.stringify({ count: event.count, reason: event.reason }));
      for (const [each, streams] of this.#byTopic)
        if (each === (topic ?? each) && !this.#catalog.states.has(each))
          for (const stream of streams) stream.send(text);
      return;
    }
    const streams = this.#byTopic.get(event.topic);
    if (!streams?.size || this.#catalog.states.has(event.topic)) return;
    const { payload, sender, role, schema } = event;
    const text = this.#catalog
      .decode(new Uint8Array(payload), event, schema)
      .then((decoded) =>
        decoded
          ? eventOf("message", valueJsonOf(decoded, { sender }))
          : eventOf("unreadable", JSON.stringify({ sender })),
      );
    for (const stream of streams) if (role === "message" || stream.seesCalls) stream.send(text);
  }

  close(): void {
    for (const streams of this.#byTopic.values()) for (const stream of streams) stream.end();
  }

  #follow(topic: string, stream: EventStream): void {
    const state = this.#catalog.states.get(topic);
    if (state === undefined) return;
    stream.changes?.unsubscribe();
    for (const entry of state.entries()) stream.send(this.#textOf(topic, entry), true);
    stream.changes = state.on("change", (change) => {
      const { key, isWithdrawn } = change;
      if (isWithdrawn) stream.send(eventOf("withdrawn", JSON.stringify({ key })));
      else stream.send(this.#textOf(topic, change));
    });
  }

  async #textOf(topic: string, given: StateEntry<Uint8Array>): Promise<string> {
    const { entry, decoded } = await this.#catalog.read(topic, given);
    if (decoded !== undefined) return eventOf("entry", entryJsonOf(entry, decoded));
    return eventOf("unreadable", JSON.stringify({ key: entry.key }));
  }
}

function eventOf(name: string, json: string): string {
  return `event: ${name}\ndata: ${json}\n\n`;
}
