/**
 * Receives the requests and replies of the subscribed topics over core NATS, since no stream stores
 * them. Loggers and monitors thus see them as on any other transport. The ordinary messages of
 * `RequestTopics` come the same way, as do those for a state that can have no consumer.
 */
import { isPattern, type TopicPattern } from "../../../core/topic.ts";
import { PeerError } from "../../../util/errors.ts";
import { stateCopyOf } from "../../shared/group-member.ts";
import type { Arrival } from "../../shared/marks.ts";
import { MinimalSubscriptions } from "../../shared/minimal-subscriptions.ts";
import type { DataPlaneOwner } from "../data-plane.ts";
import { arrivalOf, isUnstored, type ReceivedMessage } from "../headers.ts";
import type { NatsLink, NatsSubscription } from "../link.ts";
import type { Subjects } from "../subjects.ts";
import type { RequestTopics } from "./request-topics.ts";

/**
 * Such a subscription gets every stored message a second time. It therefore ends if a topic begins with
 * this many of them, and so is no type of requests or replies.
 */
const storedMax = 100;
/** Unlike stored messages, copies come without flow control. As many wait as without a stream. */
const backlogMax = 1_000;

export class CallCopies {
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #owner: DataPlaneOwner;
  readonly #requestTopics: RequestTopics;
  /** By topic, the ordinary messages that wait for `RequestTopics.isCaptured`. */
  readonly #undecided = new Map<string, ReceivedMessage[]>();
  readonly subscriptions: MinimalSubscriptions<NatsSubscription>;

  /** @param service Its programs share the copies, as they share stored messages. */
  constructor(
    link: NatsLink,
    subjects: Subjects,
    service: string | undefined,
    owner: DataPlaneOwner,
    requestTopics: RequestTopics,
  ) {
    this.#requestTopics = requestTopics;
    this.#link = link;
    this.#subjects = subjects;
    this.#owner = owner;
    this.subscriptions = new MinimalSubscriptions(
      (target) => this.#subscribe(target, service && `plexo-service-${service}`),
      (subscription) => void link.unsubscribe(subscription),
    );
  }

  /**
   * Subscribes outside the service, for the states of this program alone.
   * @param lacksConsumer True if these states also need the stored messages.
   * @param isInService Whether they get those from the service's consumer, beside a handler.
   */
  subscribeState(
    topic: string,
    lacksConsumer: boolean,
    isInService: () => boolean,
  ): NatsSubscription {
    const options = { queue: undefined, isOptional: !lacksConsumer };
    return this.#subscribeWhileNeeded(topic, options, (message) => {
      const isCall = isUnstored(message.headers);
      if (isCall || (lacksConsumer && !isInService())) this.#receive(message, stateCopyOf);
      return isCall || lacksConsumer;
    });
  }

  #subscribe(target: TopicPattern, queue: string | undefined): NatsSubscription {
    const denied = (): void => this.subscriptions.denied(target);
    return this.#subscribeWhileNeeded(target, { queue, isOptional: true, denied }, (message) => {
      if (isUnstored(message.headers)) {
        if (!this.#subjects.isSystemMatch(target, message.subject)) this.#receive(message);
        return true;
      }
      if (!this.#requestTopics.mayBeUncaptured(this.#subjects.topicOf(message.subject)))
        return false;
      void this.#receiveUnlessCaptured(message);
      return true;
    });
  }

  /** @param take Returns whether the message shows that the subscription is needed. */
  #subscribeWhileNeeded(
    target: TopicPattern,
    options: Pick<NatsSubscription, "queue" | "isOptional" | "denied">,
    take: (message: ReceivedMessage) => boolean,
  ): NatsSubscription {
    let isNeeded = isPattern(target);
    let storedCount = 0;
    const subscription: NatsSubscription = {
      ...options,
      subject: this.#subjects.of(target),
      callback: (error, message) => {
        if (error !== null) return;
        if (take(message)) isNeeded = true;
        else if (!isNeeded && ++storedCount === storedMax)
          void this.#link.unsubscribe(subscription);
      },
    };
    this.#link.subscribe(subscription);
    return subscription;
  }

  async #receiveUnlessCaptured(message: ReceivedMessage): Promise<void> {
    const topic = this.#subjects.topicOf(message.subject);
    const earlier = this.#undecided.get(topic);
    if (earlier !== undefined) {
      const synapse = this.#owner.synapseFor(topic);
      if (earlier.length < backlogMax) earlier.push(message);
      else if (typeof synapse === "object") synapse.dropped("queue-full");
      return;
    }
    const messages = [message];
    this.#undecided.set(topic, messages);
    const isCaptured = await this.#requestTopics.isCaptured(topic).catch(() => false);
    this.#undecided.delete(topic);
    if (!isCaptured) for (const each of messages) this.#receive(each);
  }

  #receive(message: ReceivedMessage, address = (arrival: Arrival): Arrival => arrival): void {
    const synapse = this.#owner.synapseFor(this.#subjects.topicOf(message.subject));
    if (typeof synapse === "string") return;
    try {
      const arrival = address(arrivalOf(message, synapse.topicHash));
      if (synapse.backlog.depth < backlogMax) synapse.backlog.take(arrival);
      else synapse.dropped("queue-full");
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
    }
  }
}
