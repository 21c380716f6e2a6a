/**
 * Node reads up to 2 MiB of every socket before it runs timers. This spreads such bursts over event-loop
 * ticks. The sockets are still read meanwhile, because a reset would discard their unread bytes.
 */
import { afterMicrotasks } from "./after-microtasks.ts";
import { type Clock, systemClock } from "./clock.ts";
import { CoalescedImmediate } from "./immediate.ts";

const sliceMs = 100;
/** A smaller chunk, such as a sensor's reading or heartbeat, waits for no other connection. */
const burstBytesMin = 4 * 1024;
/** For each connection. Beyond this, its oldest chunks are handled without delay. */
const queuedBytesMax = 2 * 2 ** 20;

let slicer: ReadSlicer | undefined;

/**
 * Applies to all connections of the process, so only its owner may call it. It is no default, because a
 * program's timeouts would then overtake the replies that wait behind its slow handlers.
 * @returns A function that ends it, and handles the chunks that wait.
 */
export function sliceReads(clock: Clock = systemClock): () => void {
  slicer = new ReadSlicer(clock);
  return () => {
    slicer?.flush();
    slicer = undefined;
  };
}

/** The received chunks of one connection. Without `sliceReads`, it is always empty. */
export class ReadQueue {
  readonly #handle: (chunk: Buffer) => void;
  readonly #chunks: Buffer[] = [];
  #byteCount = 0;

  constructor(handle: (chunk: Buffer) => void) {
    this.#handle = handle;
  }

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  push(chunk: Buffer): void {
    const mayPass = slicer === undefined || chunk.length < burstBytesMin || slicer.hasTime();
    if (mayPass && this.isEmpty) return this.#handle(chunk);
    this.#chunks.push(chunk);
    this.#byteCount += chunk.length;
    slicer?.defer(this);
    while (this.#byteCount > queuedBytesMax) this.handleOldest();
  }

  /** Handles all chunks now. */
  flush(): void {
    while (!this.isEmpty) this.handleOldest();
  }

  handleOldest(): void {
    const chunk = this.#chunks.shift();
    if (chunk === undefined) return;
    this.#byteCount -= chunk.length;
    this.#handle(chunk);
  }
}

/** In each tick, new bursts get one slice of time, and the waiting connections take turns in another. */
class ReadSlicer {
  readonly #clock: Clock;
  readonly #waiting = new Set<ReadQueue>();
  readonly #tickEnd = new CoalescedImmediate(() => void this.#handleWaiting());
  #sliceEndsMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The first call in a tick begins its slice. */
  hasTime(): boolean {
    const nowMs = this.#clock.nowMs();
    this.#sliceEndsMs ??= nowMs + sliceMs;
    this.#tickEnd.schedule();
    return nowMs < this.#sliceEndsMs;
  }

  defer(queue: ReadQueue): void {
    this.#waiting.add(queue);
    this.#tickEnd.schedule();
  }

  flush(): void {
    for (const queue of this.#waiting) queue.flush();
  }

  async #handleWaiting(): Promise<void> {
    this.#sliceEndsMs = undefined;
    const endsMs = this.#clock.nowMs() + sliceMs;
    for (const queue of this.#waiting) {
      // As between two reads, subscribers finish the previous chunk first.
      await afterMicrotasks();
      this.#waiting.delete(queue);
      queue.handleOldest();
      if (!queue.isEmpty) this.#waiting.add(queue);
      if (this.#clock.nowMs() >= endsMs) return this.#tickEnd.schedule();
    }
  }
}
