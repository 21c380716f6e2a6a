/**
 * The topics to which a program subscribes only for `answer` or `ask`. The stream is not widened for
 * them, because it would then ack their requests. Their ordinary
 * messages come over core NATS until a publisher widens the stream, and then from their consumer.
 */
import { isServerError } from "../server-errors.ts";
import type { StreamConsumer } from "./consumer.ts";
import type { StreamProvisioner } from "./provisioner.ts";

/** Source: `JSConsumerFilterNotSubsetErr`. */
const filterNotCaptured = 10_093;

export interface RequestTopicsParts {
  readonly provisioner: StreamProvisioner;
  /** See `Junction.reactantCount`. */
  readonly reactantCount: (topic: string) => number;
  /** Starts a consumer again, now with its subject in the stream. */
  readonly restart: (consumer: StreamConsumer) => void;
}

export class RequestTopics {
  readonly #parts: RequestTopicsParts;
  readonly #topics = new Set<string>();
  /** By topic, the consumers whose subject the stream did not capture when last seen. */
  readonly #uncaptured = new Map<string, StreamConsumer>();

  constructor(parts: RequestTopicsParts) {
    this.#parts = parts;
  }

  add(topic: string): void {
    this.#topics.add(topic);
  }

  delete(topic: string): void {
    this.#topics.delete(topic);
    this.#uncaptured.delete(topic);
  }

  mayBeUncaptured(topic: string): boolean {
    return this.#uncaptured.has(topic);
  }

  /** Asks the server. If true, the topic's messages from core NATS are copies of stored ones. */
  async isCaptured(topic: string): Promise<boolean> {
    const subject = this.#uncaptured.get(topic)?.subject;
    if (subject !== undefined && !(await this.#parts.provisioner.capturesNow(subject)))
      return false;
    this.#uncaptured.delete(topic);
    return true;
  }

  /** Calls `start` if the consumer is one for requests. Resolves with false if it needs the usual start. */
  async tryToStart(consumer: StreamConsumer, start: () => Promise<void>): Promise<boolean> {
    const { target, subject } = consumer;
    const { provisioner } = this.#parts;
    // A ganglion that joins a plexus late learns of the responder just after the subscription.
    await Promise.resolve();
    if (!this.#isOnlyForRequests(target) || (await provisioner.capturesNow(subject)))
      return consumer.isEnding;
    try {
      await start();
    } catch (cause) {
      if (!isServerError(cause, filterNotCaptured)) throw cause;
      // nats-server 2.9 has no consumer without its subject. A service would then miss confirmed messages.
      await provisioner.ensureCaptured(subject);
      return false;
    }
    if (consumer.isEnding) return true;
    this.#uncaptured.set(target, consumer);
    return this.#isOnlyForRequests(target);
  }

  /** Another subscriber of the topic needs the stream. */
  subscribersChanged(topic: string): void {
    const consumer = this.#uncaptured.get(topic);
    if (consumer === undefined || this.#isOnlyForRequests(topic)) return;
    if (this.#topics.delete(topic)) this.#parts.restart(consumer);
  }

  #isOnlyForRequests(topic: string): boolean {
    return this.#topics.has(topic) && this.#parts.reactantCount(topic) <= 1;
  }
}
