/** The per-topic state of a pub/sub node, including the topic's subscribers. */
import { noSubscriberText } from "../../core/incident.ts";
import type { CompactTopic } from "../../protocol/compact/topic.ts";
import { WireSynapse } from "../transport.ts";
import type { Outbox } from "../wire/outbox.ts";
import type { SubscriberLink } from "./subscriber-link.ts";

/** One subscriber of a publisher. */
export interface Subscriber {
  readonly link: SubscriberLink;
  /** Queues messages while the subscriber is slow. */
  readonly outbox: Outbox<PubSubSynapse>;
}

export class PubSubSynapse extends WireSynapse {
  /** Cached by `Publisher.recipientsOf`; undefined when stale. */
  recipients: readonly Subscriber[] | undefined;
  /** Created for the first message in the compact form. */
  compact: CompactTopic | undefined = undefined;
  /**
   * The number of consecutive messages without a subscriber, and how many of them were reported.
   */
  #unclaimedCount = 0;
  #reportedCount = 0;

  /**
   * Counts a message without a subscriber. Publishing before any subscriber connects is normal, so
   * only the first message causes an incident, and then each doubling of the count. An
   * `IncidentRateLimiter` would report the first twenty individually, and need an incident object
   * for every message.
   */
  countUnclaimed(): void {
    this.countDropped("unclaimed", 1);
    this.#unclaimedCount += 1;
    if (this.#unclaimedCount >= 2 * this.#reportedCount) this.#report();
  }

  /** Reports the unreported rest. Call it when a message has a subscriber, or on close. */
  reportUnclaimed(): void {
    if (this.#unclaimedCount > this.#reportedCount) this.#report();
    this.#unclaimedCount = 0;
    this.#reportedCount = 0;
  }

  #report(): void {
    const count = this.#unclaimedCount - this.#reportedCount;
    this.reportDropped("unclaimed", count, undefined, noSubscriberText);
    this.#reportedCount = this.#unclaimedCount;
  }
}
