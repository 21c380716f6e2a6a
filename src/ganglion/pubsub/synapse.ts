/** The per-topic state of a pub/sub node, including the topic's subscribers. */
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
  #unheard = 0;
  #told = 0;

  /**
   * Counts a message without a subscriber. Publishing before any subscriber connects is normal, so
   * only the first message causes an incident, and then each doubling of the count. An
   * `IncidentRateLimiter` would report the first twenty individually, and need an incident object
   * for every message.
   */
  unheard(): void {
    this.countDropped("unclaimed", 1);
    this.#unheard += 1;
    if (this.#unheard >= 2 * this.#told) this.#tell();
  }

  /** Reports the unreported rest. Call it when a message has a subscriber, or on close. */
  heard(): void {
    if (this.#unheard > this.#told) this.#tell();
    this.#unheard = 0;
    this.#told = 0;
  }

  #tell(): void {
    this.tellDropped("unclaimed", this.#unheard - this.#told);
    this.#told = this.#unheard;
  }
}
