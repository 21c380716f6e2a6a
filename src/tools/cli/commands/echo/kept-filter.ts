/** Leaves out the events about kept values that `plexo echo --kept` has already shown. */
import type { MessageEvent, StatusEvent } from "plexo/monitor";
import { evictOldest } from "../../../../util/collections/evict-oldest.ts";
import { idOf } from "../../output/event-lines.ts";

/** About this many ids are remembered, to recognise a printed message in a snapshot. */
const recentIdsMax = 20_000;
const valuesMax = 200_000;

export class KeptFilter {
  readonly #recentIds = new Set<string>();
  /** The last status of each value that was shown without an id, or `superseded`. */
  readonly #statuses = new Map<string, StatusEvent["status"] | "superseded">();

  /** Returns the event to print, if any. */
  pass(event: MessageEvent | StatusEvent): MessageEvent | StatusEvent | undefined {
    const passed = event.kind === "message" ? this.#passMessage(event) : this.#passStatus(event);
    evictOldest(this.#recentIds, recentIdsMax);
    evictOldest(this.#statuses, valuesMax);
    return passed;
  }

  #passMessage(event: MessageEvent): MessageEvent | StatusEvent | undefined {
    const { timeMs, topic, key, sender, senderName, stale } = event;
    if (this.#statuses.size > 0) this.#statuses.delete(valueKeyOf(event));
    const id = idOf(event);
    if (id !== undefined) {
      if (this.#recentIds.has(`${topic} ${id}`)) return undefined;
      this.#recentIds.add(`${topic} ${id}`);
    }
    if (stale === undefined && event.isRestored !== true) return event;
    const status = stale?.reason ?? "fresh";
    this.#statuses.set(valueKeyOf(event), status);
    if (stale !== undefined) return event;
    return { kind: "status", timeMs, topic, key, sender, senderName, status, sinceMs: undefined };
  }

  #passStatus(event: StatusEvent): StatusEvent | undefined {
    if (event.olderThan !== undefined) return event;
    const valueKey = valueKeyOf(event);
    const before = this.#statuses.get(valueKey);
    // The value is again as it was shown, so its next change is news.
    if (before === "superseded" && event.status === "fresh") this.#statuses.delete(valueKey);
    if (before === event.status || before === "superseded") return undefined;
    // The end of a predecessor is no news while its successor has a fresh value.
    if (event.isSuperseded === true) {
      this.#statuses.set(valueKey, "superseded");
      return undefined;
    }
    if (before === undefined) return event;
    this.#statuses.set(valueKey, event.status);
    return { ...event, sequence: undefined };
  }
}

function valueKeyOf({ topic, key, sender }: MessageEvent | StatusEvent): string {
  return JSON.stringify([topic, key, sender]);
}
