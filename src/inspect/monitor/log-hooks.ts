import type { Receipt } from "../../core/delivery.ts";

/** What a log needs from its monitor besides the events. The calls do not wait in the event queue. */
export interface LogHooks {
  /** A sender that is online describes a type with a history. It may be repeated. */
  historyDescribed(topic: string, sender: string, historyMs: number): void;
  /** True if the log fetches this sender's missing messages, and reports their loss itself. */
  fillsGaps(topic: string, sender: string): boolean;
  /** True if that holds for all senders of the topic so far; without a topic, for any sender at all. */
  fillsLosses(topic: string | undefined): boolean;
  /** Takes over a loss for which `fillsLosses` is true. */
  dropped(topic: string, reason: string, count: number): void;
  /** A sequence number belongs to a withdrawal or a stale mark. */
  skipped(topic: string, sender: string, sequence: number): void;
  /** Requests a message's age from its sender's history, if there is one. It never rejects. */
  fetchAge(topic: string, sender: string, sequence: number): Promise<number | undefined>;
  /** @returns As `Receipt.defer`, if the ack waits for the log. */
  deferAck(receipt: Receipt): number | undefined;
}
