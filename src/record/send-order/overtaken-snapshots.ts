/**
 * A restarted server restores a client's last value, while newer ones still wait in the client's queue.
 * In send order, that old value would appear among them.
 */

import type { MessageEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { errorMsMax } from "./pending-order.ts";

interface Reading {
  readonly sender: string | undefined;
  readonly sentMs: number;
  /** Its timestamp. `sentMs` is later if all messages of its sender have been late. */
  readonly sentAtMs: number;
  readonly recordedMs: number;
}

const keysMax = 100_000;

export class OvertakenSnapshots {
  /** By topic and key, the last late message that was shown. */
  readonly #readings = new Map<string, Reading>();
  /** By sender, topic and key. */
  readonly #hidden = new Set<string>();

  addLate(event: MessageEvent, sentMs: number): void {
    const { topic, key, sender, sentAtMs = sentMs, timeMs: recordedMs } = event;
    const reading = { sender, sentMs, sentAtMs, recordedMs };
    evictOldest(this.#readings.set(`${topic} ${key}`, reading), keysMax);
    this.#hidden.delete(`${sender} ${topic} ${key}`);
  }

  /** The recorder has got a late message. Times alone do not show that, because its clock may be set back. */
  passLate({ topic, key, sender, timeMs }: MessageEvent): void {
    const id = `${topic} ${key}`;
    const reading = this.#readings.get(id);
    if (reading?.recordedMs === timeMs && reading.sender === sender) this.#readings.delete(id);
  }

  /** True for another sender's snapshot that is older than a reading on its way, and for its statuses. */
  hides(event: MessageEvent | StatusEvent): boolean {
    if (this.#hidden.size === 0 && (event.kind === "status" || event.role !== "snapshot"))
      return false;
    const id = `${event.sender} ${event.topic} ${event.key}`;
    if (event.kind === "message") {
      if (this.#isOvertaken(event)) evictOldest(this.#hidden.add(id), keysMax);
      else this.#hidden.delete(id);
    }
    return this.#hidden.has(id);
  }

  #isOvertaken({ role, topic, key, sender, sentAtMs, timeMs }: MessageEvent): boolean {
    if (role !== "snapshot" || sentAtMs === undefined) return false;
    const reading = this.#readings.get(`${topic} ${key}`);
    if (reading === undefined || reading.sender === sender) return false;
    // A reading from the future was recorded before the clock was set back.
    if (reading.sentMs > timeMs + errorMsMax) return false;
    return sentAtMs < Math.min(reading.sentMs, reading.sentAtMs) && timeMs < reading.recordedMs;
  }
}
