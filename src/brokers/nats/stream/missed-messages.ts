/** Dates the messages that have waited in a stream while a consumer was disconnected. */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { systemClock } from "../../../io/clock.ts";
import type { StoredMessage } from "./stored-message.ts";

export class MissedMessages {
  /** The last delivery that may have been missed. Infinite from a reconnect until the server reports it. */
  #lastDelivery = 0;
  /** The server's clock is ahead of the monotonic one by at least this. */
  #serverLeadMs = Number.NEGATIVE_INFINITY;

  /** The consumer has started, or has been created again after the server had lost it. */
  started(info: ConsumerInfo): void {
    this.#noteServerTime(Date.parse(info.created));
    this.polled(info);
  }

  reconnected(): void {
    this.#lastDelivery = Number.POSITIVE_INFINITY;
  }

  polled(info: ConsumerInfo): void {
    this.#lastDelivery = Math.min(this.#lastDelivery, lastDueDeliveryOf(info));
  }

  /** When a missed message was stored, by the monotonic clock; undefined for any other message. */
  date({ info, storedAtMs }: StoredMessage): number | undefined {
    this.#noteServerTime(storedAtMs);
    if (info.deliverySequence > this.#lastDelivery) return undefined;
    const nowMs = systemClock.nowMs();
    // The local wall clock may be ahead, and the server's may have been corrected. The lower age counts.
    const leadMs = Math.min(this.#serverLeadMs, Date.now() - nowMs);
    return Math.min(nowMs, storedAtMs - leadMs);
  }

  #noteServerTime(pastMs: number): void {
    this.#serverLeadMs = Math.max(this.#serverLeadMs, pastMs - systemClock.nowMs());
  }
}

/** The number of the delivery by which all that is waiting or unacknowledged will have arrived. */
export function lastDueDeliveryOf(info: ConsumerInfo): number {
  return info.delivered.consumer_seq + info.num_pending + info.num_ack_pending;
}
