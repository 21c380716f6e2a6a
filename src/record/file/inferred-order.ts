/**
 * Estimates the order of kept values in a file of a release that did not record it.
 *
 * A message is the newest value of its key. A snapshot is older than another sender's value with a
 * later timestamp. If either lacks a timestamp, the snapshot is older than a fresh value that has
 * one, or that arrived as a message.
 */

import type { MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import { type OrderedValues, placeValue } from "../../inspect/monitor/order.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";

interface Value {
  readonly sentAtMs: number | undefined;
  readonly isSnapshot: boolean;
  isFresh: boolean;
}

const topicsMax = 65_536;
const keysMax = 100_000;
const sendersMax = 64;

export class InferredOrder {
  /** By topic and key. */
  readonly #values = new Map<string, Map<string | undefined, OrderedValues<Value>>>();

  /** Sets `olderThan` on a snapshot that seems older than another sender's value. */
  complete(event: MonitorEvent): void {
    if (event.kind === "message") this.#addMessage(event);
    if (event.kind !== "status") return;
    const values = this.#values.get(event.topic)?.get(event.key);
    const value = values?.get(event.sender);
    if (event.status === "withdrawn") values?.delete(event.sender);
    else if (value !== undefined) value.isFresh = event.status === "fresh";
  }

  #addMessage(event: MessageEvent): void {
    const { sender, sentAtMs, role } = event;
    const values = this.#valuesOf(event);
    const isSnapshot = role === "snapshot";
    const newer = isSnapshot
      ? [...values].find(([other, value]) => other !== sender && seemsNewer(value, sentAtMs))
      : undefined;
    const olderThan = newer && (newer[0] ?? "");
    if (olderThan !== undefined) Object.assign(event, { olderThan });
    placeValue(values, sender, { sentAtMs, isSnapshot, isFresh: true }, olderThan);
    evictOldest(values, sendersMax);
  }

  #valuesOf({ topic, key }: MessageEvent): OrderedValues<Value> {
    let byKey = this.#values.get(topic);
    if (byKey === undefined) {
      byKey = new Map();
      evictOldest(this.#values.set(topic, byKey), topicsMax);
    }
    let values = byKey.get(key);
    if (values === undefined) {
      values = new Map();
      evictOldest(byKey.set(key, values), keysMax);
    }
    return values;
  }
}

/**
 * Timestamps decide if both values have one. Otherwise the snapshot may be of any age, and yields to a
 * fresh value whose time is known.
 */
function seemsNewer(value: Value, snapshotSentAtMs: number | undefined): boolean {
  const { sentAtMs, isSnapshot, isFresh } = value;
  if (sentAtMs !== undefined && snapshotSentAtMs !== undefined) return sentAtMs > snapshotSentAtMs;
  return isFresh && (!isSnapshot || sentAtMs !== undefined);
}
