/**
 * The topics to which a program subscribes only for `answer` or `ask`. The stream is not widened for
 * them, because it would then ack the requests of all NATS services in their namespace. Unless it already
 * captures such a topic, the topic's consumer stands by, and its ordinary messages come over core NATS.
 */
import type { JetStreamManager } from "@nats-io/jetstream";
import type { StreamConsumer } from "./consumer.ts";
import type { ConsumerPairing } from "./consumer-pairing.ts";
import type { StreamProvisioner } from "./provisioner.ts";

export interface RequestTopicsParts {
  readonly provisioner: StreamProvisioner;
  readonly pairing: ConsumerPairing;
  readonly manager: () => JetStreamManager | undefined;
  /** See `Junction.reactantCount`. */
  readonly reactantCount: (topic: string) => number;
  /** Whether the program has a consumer for a pattern that matches the topic. */
  readonly hasPattern: (topic: string) => boolean;
  readonly start: (consumer: StreamConsumer) => void;
}

export class RequestTopics {
  readonly #parts: RequestTopicsParts;
  readonly #topics = new Set<string>();
  readonly #standingBy = new Map<string, StreamConsumer>();

  constructor(parts: RequestTopicsParts) {
    this.#parts = parts;
  }

  add(topic: string): void {
    this.#topics.add(topic);
  }

  delete(topic: string): void {
    this.#topics.delete(topic);
    this.#standingBy.delete(topic);
  }

  isStandingBy(topic: string): boolean {
    return this.#standingBy.has(topic);
  }

  /** Resolves with true if the consumer must not start. */
  async holdBack(consumer: StreamConsumer): Promise<boolean> {
    const { target, subject } = consumer;
    // A ganglion that joins a plexus late learns of the responder just after the subscription.
    await Promise.resolve();
    if (!this.#isOnlyForRequests(target)) return consumer.isEnding;
    const isCaptured = await this.#parts.provisioner.capturesNow(subject);
    if (consumer.isEnding) return true;
    this.#standingBy.delete(target);
    if (isCaptured || !this.#isOnlyForRequests(target)) return false;
    this.#standingBy.set(target, consumer);
    this.#parts.pairing.delete(target);
    return true;
  }

  /** Another subscriber of the topic needs the stream. */
  subscribersChanged(topic: string): void {
    if (!this.#isOnlyForRequests(topic)) this.#start(topic);
  }

  /**
   * Whether a consumer delivers the ordinary messages of a topic, so that their copies from core NATS
   * would be duplicates. A publisher may have widened the stream meanwhile.
   */
  async isConsumed(topic: string): Promise<boolean> {
    const { provisioner, hasPattern } = this.#parts;
    const [consumer, manager] = [this.#standingBy.get(topic), this.#parts.manager()];
    if (consumer === undefined || manager === undefined) return true;
    const exists = await consumer.exists(manager);
    if (!exists && !hasPattern(topic)) return false;
    if (!(await provisioner.capturesNow(consumer.subject))) return false;
    if (exists) this.#start(topic);
    return true;
  }

  #isOnlyForRequests(topic: string): boolean {
    return this.#topics.has(topic) && this.#parts.reactantCount(topic) <= 1;
  }

  #start(topic: string): void {
    const consumer = this.#standingBy.get(topic);
    this.#standingBy.delete(topic);
    if (consumer !== undefined) this.#parts.start(consumer);
  }
}
