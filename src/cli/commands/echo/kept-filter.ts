/** Leaves out the events about kept values that `plexo echo --kept` has already shown. */
import type { MessageEvent, StatusEvent } from "plexo/monitor";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { obtain } from "../../../util/collections/obtain.ts";
import { idOf } from "../../output/event-lines.ts";

type KeptEvent = MessageEvent | StatusEvent;

/** About this many ids are remembered, to recognise a printed message in a snapshot. */
const recentIdsMax = 20_000;
const valuesMax = 200_000;
const heldSendersMax = 64;

export class KeptFilter {
  readonly #recentIds = new Set<string>();
  /** The last status of each value that was shown without an id. */
  readonly #statuses = new Map<string, StatusEvent["status"]>();
  /** By key and sender, the statuses that are no news while a successor has a fresh value. */
  readonly #held = new Map<string, Map<string | undefined, StatusEvent>>();

  /** Returns the events to print. */
  pass(event: KeptEvent): readonly KeptEvent[] {
    const passed = event.kind === "message" ? this.#passMessage(event) : this.#passStatus(event);
    evictOldest(this.#recentIds, recentIdsMax);
    evictOldest(this.#statuses, valuesMax);
    evictOldest(this.#held, valuesMax);
    return passed;
  }

  #passMessage(event: MessageEvent): readonly KeptEvent[] {
    const { timeMs, topic, key, sender, senderName, stale } = event;
    if (this.#statuses.size > 0) this.#statuses.delete(valueKeyOf(event));
    if (this.#held.size > 0) this.#held.get(keyOf(event))?.delete(sender);
    const id = idOf(event);
    if (id !== undefined) {
      if (this.#recentIds.has(`${topic} ${id}`)) return [];
      this.#recentIds.add(`${topic} ${id}`);
    }
    if (stale === undefined && event.isRestored !== true) return [event];
    const status = stale?.reason ?? "fresh";
    this.#statuses.set(valueKeyOf(event), status);
    if (stale !== undefined) return [event];
    return [{ kind: "status", timeMs, topic, key, sender, senderName, status, sinceMs: undefined }];
  }

  #passStatus(event: StatusEvent): readonly KeptEvent[] {
    const { timeMs, key, sender, status } = event;
    if (event.olderThan !== undefined) return [event];
    if (event.isSuperseded === true) {
      if (key === undefined) return [];
      const bySender = obtain(this.#held, keyOf(event), () => new Map());
      evictOldest(bySender.set(sender, event), heldSendersMax);
      return [];
    }
    const held = this.#held.get(keyOf(event));
    const wasHeld = held?.delete(sender) === true;
    if (status === "fresh") {
      const wasShownFresh = wasHeld && !this.#statuses.has(valueKeyOf(event));
      return wasShownFresh ? [] : this.#unlessShown(event);
    }
    // This may have been the successor, so the values before it matter again.
    this.#held.delete(keyOf(event));
    const released = Array.from(held?.values() ?? [], (each) => ({ ...each, timeMs }));
    return [...released, event].flatMap((each) => this.#unlessShown(each));
  }

  #unlessShown(event: StatusEvent): readonly StatusEvent[] {
    // Readers may drop the value now, so a snapshot that brings it back must be printed.
    if ((event.key !== undefined && event.status !== "fresh") || event.status === "withdrawn") {
      this.#recentIds.delete(`${event.topic} ${idOf(event)}`);
    }
    const valueKey = valueKeyOf(event);
    const before = this.#statuses.get(valueKey);
    if (before === event.status) return [];
    if (before === undefined) return [event];
    this.#statuses.set(valueKey, event.status);
    return [{ ...event, sequence: undefined }];
  }
}

function keyOf({ topic, key }: KeptEvent): string {
  return JSON.stringify([topic, key]);
}

function valueKeyOf({ topic, key, sender }: KeptEvent): string {
  return JSON.stringify([topic, key, sender]);
}
