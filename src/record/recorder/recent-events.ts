/** Holds the events of the last period in bounded memory, and writes them on demand. */

import { stepMsMin } from "../../inspect/monitor/event-queue.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { bytesOf, type PartWriter } from "./part-writer.ts";

/** The event's object, its numbers and the view of its payload. */
const overheadBytes = 300;
/** Payloads share buffers of this size, because a buffer for each costs more than the rest together. */
const slabBytes = 64 * 1_024;

export class RecentEvents {
  readonly #writer: PartWriter;
  readonly #lastMs: number;
  readonly #bytesMax: number;
  #events: (MonitorEvent | undefined)[] = [];
  #head = 0;
  #byteCount = 0;
  #slab = new Uint8Array(0);
  #slabOffset = 0;
  /** The time of the latest event that has left the memory. */
  #leftMs = 0;
  /** The first time after the clock was last set back. */
  #stepMs = 0;
  /** Settles, without rejecting, when all requested saves have ended. */
  #saving: Promise<void> | undefined;

  constructor(writer: PartWriter, limits: { readonly lastMs: number; readonly bytesMax: number }) {
    this.#writer = writer;
    this.#lastMs = limits.lastMs;
    this.#bytesMax = limits.bytesMax;
  }

  write(event: MonitorEvent): Wait {
    if (event.timeMs < (this.#events.at(-1)?.timeMs ?? 0) - stepMsMin) this.#stepMs = event.timeMs;
    this.#events.push(
      event.kind === "message" ? { ...event, payload: this.#copy(event.payload) } : event,
    );
    this.#byteCount += bytesOf(event, overheadBytes);
    // The writer takes events in order, so none can be skipped while older ones are being saved.
    if (this.#saving !== undefined) {
      return this.#byteCount > this.#bytesMax ? this.#saving : undefined;
    }
    this.#evict(event.timeMs);
    return undefined;
  }

  /**
   * Moves the events up to `nowMs` into new parts, so that parts never overlap.
   * @returns The paths of the parts.
   */
  save(nowMs: number): Promise<string[]> {
    const saved = (this.#saving ?? Promise.resolve()).then(() => this.#save(nowMs));
    const ended = (): void => {
      if (this.#saving === saving) this.#saving = undefined;
    };
    const saving = saved.then(ended, ended);
    this.#saving = saving;
    return saved;
  }

  async idle(): Promise<void> {
    await this.#saving;
  }

  async #save(nowMs: number): Promise<string[]> {
    const writer = this.#writer;
    this.#evict(nowMs);
    const count = this.#events.length - this.#head;
    await writer.begin(this.#events[this.#head]?.timeMs ?? Math.max(this.#leftMs, nowMs));
    const paths = new Set([writer.path]);
    for (let index = 0; index < count; index++) {
      const event = this.#shift();
      const wait = event && writer.write(event);
      if (wait === undefined) continue;
      await wait;
      paths.add(writer.path);
    }
    await writer.finish();
    return [...paths].filter((path) => path !== undefined);
  }

  #evict(nowMs: number): void {
    for (let oldest = this.#events[this.#head]; oldest; oldest = this.#events[this.#head]) {
      // An event from before that step is at least as old as the step.
      const timeMs = oldest.timeMs > nowMs + stepMsMin ? this.#stepMs || nowMs : oldest.timeMs;
      if (timeMs >= nowMs - this.#lastMs && this.#byteCount <= this.#bytesMax) return;
      this.#shift();
      this.#writer.skip(oldest);
    }
  }

  #shift(): MonitorEvent | undefined {
    const event = this.#events[this.#head];
    if (event === undefined) return undefined;
    this.#events[this.#head++] = undefined;
    this.#byteCount -= bytesOf(event, overheadBytes);
    this.#leftMs = event.timeMs;
    if (this.#head >= 1_024 && 2 * this.#head >= this.#events.length) {
      this.#events = this.#events.slice(this.#head);
      this.#head = 0;
    }
    return event;
  }

  #copy(payload: Uint8Array): Uint8Array {
    if (payload.length > slabBytes / 16) return new Uint8Array(payload);
    if (this.#slabOffset + payload.length > this.#slab.length) {
      this.#slab = new Uint8Array(slabBytes);
      this.#slabOffset = 0;
    }
    const copy = this.#slab.subarray(this.#slabOffset, this.#slabOffset + payload.length);
    copy.set(payload);
    this.#slabOffset += payload.length;
    return copy;
  }
}
