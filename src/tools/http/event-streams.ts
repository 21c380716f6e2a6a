/** Server-sent events: the changes of a kept type after its current values, or the messages of another type. */
import type { ServerResponse } from "node:http";
import type { State, StateEntry } from "../../core/state.ts";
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
      if (response.destroyed || response.writableEnded) return;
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
  readonly #all = new Set<EventStream>();
  /** The streams of types that are not kept. */
  readonly #byTopic = new Map<string, Set<EventStream>>();

  constructor(catalog: Catalog, fellBehind: (topic: string, count: number) => void) {
    this.#catalog = catalog;
    this.#fellBehind = fellBehind;
  }

  get count(): number {
    return this.#all.size;
  }

  async open({ topic }: ServedType, response: ServerResponse, seesCalls: boolean): Promise<void> {
    const state = this.#catalog.states.get(topic);
    const { isComplete = true } = (await state?.ready) ?? {};
    if (response.destroyed) return;
    const stream = new EventStream(response, seesCalls, (count) => this.#fellBehind(topic, count));
    this.#all.add(stream);
    response.on("close", () => this.#all.delete(stream));
    if (state !== undefined) response.on("close", this.#follow(topic, state, stream));
    else {
      const streams = this.#byTopic.get(topic) ?? new Set();
      this.#byTopic.set(topic, streams.add(stream));
      response.on("close", () => streams.delete(stream));
    }
    stream.send(eventOf("ready", JSON.stringify({ isComplete })));
  }

  receive(event: MessageEvent | LossEvent): void {
    const { topic } = event;
    if (event.kind === "loss") {
      const text = eventOf("loss", JSON.stringify({ count: event.count, reason: event.reason }));
      for (const [each, streams] of this.#byTopic)
        if (each === (topic ?? each)) for (const stream of streams) stream.send(text);
      return;
    }
    const streams = this.#byTopic.get(event.topic);
    if (!streams?.size) return;
    const { payload, sender, role } = event;
    const isOwn = sender === this.#catalog.monitor.id;
    const text = this.#catalog
      .find(event.topic)
      ?.decode(new Uint8Array(payload), isOwn ? undefined : sender)
      .then((decoded) =>
        decoded
          ? eventOf("message", valueJsonOf(decoded, { sender }))
          : eventOf("unreadable", JSON.stringify({ sender })),
      );
    for (const stream of streams)
      if (text && (role === "message" || stream.seesCalls)) stream.send(text);
  }

  close(): void {
    for (const stream of this.#all) stream.end();
  }

  /** @returns A function that unsubscribes. */
  #follow(topic: string, state: State<Uint8Array>, stream: EventStream): () => void {
    const textOf = async (entry: StateEntry<Uint8Array>): Promise<string> => {
      const { decoded } = await this.#catalog.read(topic, entry);
      if (decoded !== undefined) return eventOf("entry", entryJsonOf(entry, decoded));
      return eventOf("unreadable", JSON.stringify({ key: entry.key }));
    };
    for (const entry of state.entries()) stream.send(textOf(entry), true);
    const subscription = state.on("change", (change) => {
      const { key, isWithdrawn } = change;
      stream.send(isWithdrawn ? eventOf("withdrawn", JSON.stringify({ key })) : textOf(change));
    });
    return () => subscription.unsubscribe();
  }
}

function eventOf(name: string, json: string): string {
  return `event: ${name}\ndata: ${json}\n\n`;
}
