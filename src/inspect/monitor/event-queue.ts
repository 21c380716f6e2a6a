/** Passes events to the consumer one at a time, and queues them while it is busy. */
import { systemClock } from "../../io/clock.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { isThenable } from "../../util/waiting/thenable.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { MonitorEvent } from "./events.ts";

interface Length {
  readonly count: number;
  readonly bytes: number;
}

/** From here on, the transports are asked to wait. */
const waitAt = { count: 1_000, bytes: 4 * 2 ** 20 } as const;
/** From here on, messages are dropped. It leaves room for the largest snapshot of a topic. */
const dropAt = { count: 200_000, bytes: 128 * 2 ** 20 } as const;
/** During a pause, the transports wait only from here on, because its end may arrive on them. */
const pausedWaitAt = { count: dropAt.count / 2, bytes: dropAt.bytes / 2 } as const;
/** From here on, `defer` holds nothing back. */
const deferredMax = { count: 10_000, bytes: waitAt.bytes } as const;
/** Other events are rare and explain the messages, so they have more room. */
const eventsMax = 2 * dropAt.count;
/** `Date.now` has no fractions, so a smaller difference from it is no drift. */
const driftMsMax = 2;
/** A larger change of the wall clock is followed at once, and reported. */
export const stepMsMin = 1_000;
/** After the wall clock was set back by less, time runs at this speed until that has caught up. */
const slowSpeed = 0.99;

/** A promise is a pause. A function is called when the entries before it are finished. */
type Entry = MonitorEvent | Promise<void> | (() => void);

export class EventQueue {
  readonly #consume: (event: MonitorEvent) => unknown;
  readonly #failed: (cause: unknown) => void;
  readonly #longAt: Length;
  #events: (Entry | undefined)[] = [];
  /** The pauses that have not ended. */
  readonly #pauses = new Set<Promise<void>>();
  /** Each ends a pause that `defer` has made. */
  readonly #deferrals = new Set<() => void>();
  #head = 0;
  #byteCount = 0;
  #isBusy = false;
  /** The dropped events by topic. Their `loss` events follow when there is room. */
  readonly #dropped = new Map<string | undefined, number>();
  #idle: { readonly promise: Promise<void>; readonly resolve: () => void } | undefined;
  #offsetMs = Date.now() - systemClock.nowMs();
  #lastMs = 0;
  /** When `#lastMs` was read, by the monotonic clock. */
  #readMs = 0;
  #steppedMs = 0;
  /** The part of `#steppedMs` that no event has reported yet. */
  #unreportedMs = 0;

  /** @param longAt From which length `wait` is a promise. */
  constructor(
    consume: (event: MonitorEvent) => unknown,
    failed: (cause: unknown) => void,
    longAt: Length = waitAt,
  ) {
    this.#longAt = longAt;
    this.#consume = consume;
    this.#failed = failed;
  }

  /** The time for an event. It decreases only if `calibrate` finds a step. */
  nowMs(): number {
    const readMs = systemClock.nowMs();
    const slowMs = this.#lastMs + slowSpeed * Math.max(0, readMs - this.#readMs);
    this.#readMs = readMs;
    this.#lastMs = Math.max(this.#offsetMs + readMs, slowMs);
    return this.#lastMs;
  }

  /** When `nowMs` was last called, by the monotonic clock. */
  get readMs(): number {
    return this.#readMs;
  }

  /** The sum of all steps. Without it, the times of events are monotonic. */
  get steppedMs(): number {
    return this.#steppedMs;
  }

  /** Converts a recent time of the wall clock, which is behind after it was set back. */
  fromWallMs(wallMs: number): number {
    const leadMs = this.nowMs() - this.#readMs - this.#offsetMs;
    return leadMs > driftMsMax ? Math.min(wallMs + leadMs, this.#lastMs) : wallMs;
  }

  /** Follows the wall clock, which may be set, and keeps running while the machine sleeps. */
  calibrate(): void {
    const beforeMs = systemClock.nowMs();
    const offsetMs = Date.now() - systemClock.nowMs();
    // A starved process can stall between reading the two clocks, which would look like a step.
    if (systemClock.nowMs() - beforeMs > driftMsMax) return;
    const stepMs = Math.round(offsetMs - (this.nowMs() - this.#readMs));
    if (Math.abs(offsetMs - this.#offsetMs) > driftMsMax) this.#offsetMs = offsetMs;
    if (Math.abs(stepMs) <= stepMsMin) return;
    this.#lastMs = offsetMs + this.#readMs;
    this.#steppedMs += stepMs;
    this.#unreportedMs += stepMs;
  }

  push(event: MonitorEvent): void {
    if (this.#isBusy) this.#enqueue(event);
    else {
      this.#isBusy = true;
      if (this.#call(this.#withStep(event))) this.#drain();
    }
  }

  /** Holds all later events back until `end` resolves. It must not reject. */
  pause(end: Promise<void>): void {
    if (this.#pauses.has(end)) return;
    this.#pauses.add(end);
    void end.then(() => this.#pauses.delete(end));
    this.#events.push(end);
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#drain();
  }

  /** Like `pause`, but it ends early if many events wait, so that it never holds a transport back. */
  defer(end: Promise<void>): void {
    const latch = makeLatch();
    const open = (): void => {
      this.#deferrals.delete(open);
      latch.open();
    };
    this.#deferrals.add(open);
    void end.then(open);
    this.pause(latch.opened);
  }

  /** Resolves when the pauses so far have ended; undefined if there is none. */
  get pausesEnded(): Promise<unknown> | undefined {
    return this.#pauses.size === 0 ? undefined : Promise.all(this.#pauses);
  }

  /** A promise while the queue is so long that senders should wait. */
  get wait(): Wait {
    const { count, bytes } = this.#pauses.size > 0 ? pausedWaitAt : this.#longAt;
    return this.#count >= count || this.#byteCount >= bytes ? this.idle() : undefined;
  }

  /** Resolves when the consumer has finished all events. */
  idle(): Promise<void> {
    if (!this.#isBusy) return Promise.resolve();
    if (this.#idle === undefined) {
      let resolve = (): void => {};
      const promise = new Promise<void>((given) => (resolve = given));
      this.#idle = { promise, resolve };
    }
    return this.#idle.promise;
  }

  /** Resolves when the consumer has finished the events so far, even if more keep arriving. */
  passed(): Promise<void> {
    if (!this.#isBusy) return Promise.resolve();
    return new Promise((resolve) => void this.#events.push(resolve));
  }

  get #count(): number {
    return this.#events.length - this.#head;
  }

  #enqueue(event: MonitorEvent): void {
    if (this.#count >= deferredMax.count || this.#byteCount >= deferredMax.bytes)
      for (const open of this.#deferrals) open();
    const isFull = this.#count >= dropAt.count || this.#byteCount >= dropAt.bytes;
    if (event.kind !== "message") {
      if (this.#count < eventsMax) this.#events.push(this.#withStep(event));
      else this.#drop(undefined, event.kind === "loss" ? event.count : 1);
    } else if (isFull && !event.isUnacknowledged) {
      this.#drop(event.topic, 1);
    } else {
      this.#byteCount += event.payload.length;
      // A copy, because the transport reuses its buffer.
      this.#events.push(this.#withStep({ ...event, payload: new Uint8Array(event.payload) }));
    }
  }

  #withStep(event: MonitorEvent): MonitorEvent {
    const clockStepMs = this.#unreportedMs;
    if (clockStepMs === 0) return event;
    this.#unreportedMs = 0;
    return { ...event, clockStepMs };
  }

  #drop(topic: string | undefined, count: number): void {
    const key = this.#dropped.has(topic) || this.#dropped.size < waitAt.count ? topic : undefined;
    this.#dropped.set(key, (this.#dropped.get(key) ?? 0) + count);
  }

  /** @returns False if the consumer is still busy. The queue then continues when it has finished. */
  #call(event: MonitorEvent): boolean {
    try {
      const outcome = this.#consume(event);
      if (outcome === undefined || !isThenable(outcome)) return true;
      Promise.resolve(outcome).then(
        () => this.#drain(),
        (cause: unknown) => {
          this.#failed(cause);
          this.#drain();
        },
      );
      return false;
    } catch (cause) {
      this.#failed(cause);
      return true;
    }
  }

  #drain(): void {
    for (let event = this.#shift(); event !== undefined; event = this.#shift()) {
      if (event instanceof Promise) return void event.then(() => this.#drain());
      if (typeof event === "function") event();
      else if (!this.#call(event)) return;
    }
    this.#isBusy = false;
    this.#idle?.resolve();
    this.#idle = undefined;
  }

  #shift(): Entry | undefined {
    if (this.#dropped.size > 0 && this.#count < dropAt.count / 2) {
      for (const [topic, count] of this.#dropped) {
        const loss = { timeMs: this.nowMs(), topic, count, reason: "queue-full" };
        this.#events.push(this.#withStep({ kind: "loss", ...loss, isOfMonitor: true }));
      }
      this.#dropped.clear();
    }
    if (this.#count === 0) return undefined;
    const event = this.#events[this.#head];
    this.#events[this.#head++] = undefined;
    if (typeof event === "object" && !(event instanceof Promise) && event.kind === "message")
      this.#byteCount -= event.payload.length;
    if (this.#head >= waitAt.count && this.#head >= this.#count) {
      this.#events = this.#events.slice(this.#head);
      this.#head = 0;
    }
    return event;
  }
}
