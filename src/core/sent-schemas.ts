/**
 * Puts a type's schema into the metadata of a message, ahead of the payload, whenever a reader may be new.
 * The schema so takes the path and the permissions of its type, and a reader needs no reply from the sender.
 */

import { systemClock } from "../io/clock.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import type { Impulse } from "./impulse.ts";

/** How many schemas of one topic are remembered as sent. */
const sentIdsMax = 16;
/**
 * On a shared medium, a sender cannot see a new reader. If that reader may be unable to fetch the
 * schema, the sender repeats it. Two pauses must fit into a reader's wait of 10 s.
 */
const pauseMsMin = 250;
const pauseMsMax = 4_000;
/** A longer schema has a longer pause. */
const repeatedBytesPerMs = 4;
/** A sender saves up this much of its pauses, so that each message of a short burst has the schema. */
const savedMsMax = 2_000;

interface SentSchema {
  /** When a repeated schema is due again. */
  readonly repeatAtMs: number;
  /** The network from which its message came, and which therefore has not had it. */
  readonly except: object | undefined;
}

/** The schemas of one topic that its present readers have had. */
export class SentSchemas {
  readonly #byId = new Map<string, SentSchema>();

  /**
   * Whether a message must carry its schema.
   * @param from Where a forwarded message has entered this plexus.
   */
  isDue(impulse: Impulse, isRepeated: boolean, from?: object): boolean {
    const { schemaId } = impulse;
    if (schemaId === undefined) return false;
    const last = this.#byId.get(schemaId);
    if (last === undefined || (last.except !== undefined && last.except !== from)) return true;
    return isRepeated && systemClock.nowMs() >= last.repeatAtMs;
  }

  /** @param record Undefined if the schema is unknown here, or too large. */
  add(impulse: Impulse, record: string | undefined, from?: object): void {
    const { schemaId = "" } = impulse;
    if (record !== undefined) impulse.addSchemaRecord(record);
    const last = this.#byId.get(schemaId);
    const nowMs = systemClock.nowMs();
    const savedMs = last === undefined ? savedMsMax : Math.min(nowMs - last.repeatAtMs, savedMsMax);
    const pauseMs = Math.max(pauseMsMin, (record?.length ?? 0) / repeatedBytesPerMs);
    const repeatAtMs = nowMs - Math.max(0, savedMs) + Math.min(pauseMs, pauseMsMax);
    // Messages from two sides have together reached every network.
    const isComplete = last?.except !== undefined && last.except !== from;
    this.#byId.set(schemaId, { repeatAtMs, except: isComplete ? undefined : from });
    evictOldest(this.#byId, sentIdsMax);
  }
}
