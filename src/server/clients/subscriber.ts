/** One subscription of a client, with its messages that wait in the client's queue. */
import { Buffer } from "node:buffer";
import type { DropReason } from "../../core/incident.ts";
import type { Line } from "../../protocol/client/lines.ts";
import { Deque } from "../../util/collections/deque.ts";
import type { Keys } from "./audience.ts";
import { lineWith, type Output, type Producer } from "./output.ts";
import type { Lane } from "./overload.ts";

export interface SubscriberOptions {
  readonly id: number;
  readonly keys: Keys;
  readonly queueBytesMax: number;
  /** True for a handler of settings, which gets a value later only if the queue has refused it. */
  readonly keepsAccepted: boolean;
  readonly dropped: (reason: DropReason, cause: Error, count: number) => void;
}

interface Held extends Producer {
  /** Undefined for a gap alone. */
  readonly tail: Line | undefined;
  readonly byteCount: number;
  /** How many messages are missing directly before it. */
  gapCount: number;
}

/** In a full queue, each subscription still has room for this share of it, so that a flood displaces no rare type. */
const reserve = 1 / 1_024;
/** This share of the queue replaces the socket buffers, which the window keeps empty. */
const slack = 1 / 4;
/** The usual length of a line without its tail. */
const headLength = 22;

const slowClient = new Error("a client reads too slowly (queueBytesMax)");
const slowLink = new Error("the type keeps overloading a client's link");
const leftClient = new Error("a client's connection has closed");

export class Subscriber implements Lane {
  readonly output: Output;
  readonly keys: Keys;
  readonly #options: SubscriberOptions;
  readonly #held = new Deque<Held>();
  #heldBytes = 0;
  #heldBytesMax = Number.POSITIVE_INFINITY;

  constructor(output: Output, options: SubscriberOptions) {
    this.output = output;
    this.keys = options.keys;
    this.#options = options;
  }

  /** True if it would drop a message. */
  get isFull(): boolean {
    const { queueBytesMax } = this.#options;
    if (this.output.queuedBytes === 0) return false;
    const hasReserve = this.#heldBytes < reserve * queueBytesMax;
    return this.output.queuedBytes >= (hasReserve ? 2 : 1 + slack) * queueBytesMax;
  }

  offer(tail: Line): void {
    const { output } = this;
    // A message must not overtake a state change. Replies and requests take longer than its microtask.
    for (const state of output.states) state.catchUp();
    if (!output.isCongested) return this.#write(0, tail);
    output.overload.offered(this, headLength + tail.length);
    if (this.isFull) {
      this.miss();
      return this.#options.dropped("queue-full", slowClient, 1);
    }
    this.#hold(0, tail);
    this.#trim();
  }

  miss(): void {
    const last = this.#held.at(this.#held.length - 1);
    if (!this.output.isCongested) this.#write(1, undefined);
    else if (last !== undefined && last.tail === undefined) last.gapCount += 1;
    else this.#hold(1, undefined);
  }

  limit(bytesMax: number): void {
    if (this.#options.keepsAccepted) return;
    this.#heldBytesMax = bytesMax;
    this.#trim();
  }

  end(): void {
    while (this.#held.length > 0) this.#take();
    this.output.overload.forget(this);
  }

  #hold(gapCount: number, tail: Line | undefined): void {
    const byteCount = typeof tail === "string" ? Buffer.byteLength(tail) : (tail?.length ?? 0);
    const held = { tail, byteCount, gapCount, resume: this.#resume, close: this.#close };
    this.#held.push(held);
    this.#heldBytes += byteCount;
    this.output.queuedBytes += byteCount;
    this.output.enqueue(held);
  }

  #take(): Held {
    // "as": the callers know that one is held.
    const held = this.#held.shift() as Held;
    this.#heldBytes -= held.byteCount;
    this.output.queuedBytes -= held.byteCount;
    this.output.forget(held);
    return held;
  }

  readonly #resume = (): boolean => {
    const { gapCount, tail } = this.#take();
    this.#write(gapCount, tail);
    return false;
  };

  readonly #close = (): void => {
    this.#write(
      this.#dropWhile(() => this.#held.length > 0, "closed", leftClient),
      undefined,
    );
  };

  #trim(): void {
    if (this.#heldBytes <= this.#heldBytesMax) return;
    const isOver = (): boolean =>
      this.#heldBytes > Math.max(this.#heldBytesMax, this.#held.at(0)?.byteCount ?? 0);
    if (!isOver()) return;
    this.output.overload.dropped(this);
    const gapCount = this.#dropWhile(isOver, "queue-full", slowLink);
    const next = this.#held.at(0);
    if (next !== undefined) next.gapCount += gapCount;
  }

  /** Drops the oldest messages. @returns The size of the gap that they leave. */
  #dropWhile(condition: () => boolean, reason: DropReason, cause: Error): number {
    let [count, earlierCount] = [0, 0];
    while (condition()) {
      const { gapCount, tail } = this.#take();
      earlierCount += gapCount;
      if (tail !== undefined) count += 1;
    }
    // Deferred, because a listener for the incident may publish.
    if (count > 0) queueMicrotask(() => this.#options.dropped(reason, cause, count));
    return earlierCount + count;
  }

  #write(gapCount: number, tail: Line | undefined): void {
    const { id } = this.#options;
    if (gapCount > 0) this.output.send({ op: "gap", id, count: gapCount });
    if (tail !== undefined) this.output.write(lineWith("message", id, tail));
  }
}
