/**
 * The sources of a topic's states in one program of a service. They take no share of the service's jobs.
 *
 * Stored messages come from a consumer that belongs to this program alone, and kept replies over core
 * NATS. While the server allows no such consumer, all messages come over core NATS.
 */
import type { NatsLink, NatsSubscription } from "../link.ts";
import type { StreamConsumer } from "./consumer.ts";

export class StateFeed {
  readonly consumer: StreamConsumer;
  /** The states of nested plexuses share a feed. */
  userCount = 0;
  readonly #link: NatsLink;
  readonly #subscribe: (lacksConsumer: boolean) => NatsSubscription;
  #subscription: NatsSubscription;
  #lacksConsumer = false;

  constructor(
    consumer: StreamConsumer,
    link: NatsLink,
    subscribe: (lacksConsumer: boolean) => NatsSubscription,
  ) {
    this.consumer = consumer;
    this.#link = link;
    this.#subscribe = subscribe;
    this.#subscription = subscribe(false);
  }

  /** Defined if the server allows neither the consumer nor the subscription. */
  get refusal(): Error | undefined {
    return this.#lacksConsumer ? this.#subscription.refusal : undefined;
  }

  /** Call it after each attempt to start the consumer. Resolves when the server has any new subscription. */
  async update(): Promise<void> {
    const lacksConsumer = !this.consumer.isRunning;
    if (lacksConsumer === this.#lacksConsumer || this.consumer.isEnding) return;
    this.#lacksConsumer = lacksConsumer;
    const previous = this.#subscription;
    this.#subscription = this.#subscribe(lacksConsumer);
    void this.#link.unsubscribe(previous);
    // If the connection breaks, the next one starts by sending all subscriptions.
    await this.#link.flushed().catch(() => {});
  }

  /** Its owner closes the consumer. */
  unsubscribe(): void {
    void this.#link.unsubscribe(this.#subscription);
  }
}
