/** The base class of pub/sub and mesh: sends each message to the peers that have subscribed to it. */

import type { Impulse } from "../../core/impulse.ts";
import type { Sending } from "../../core/linger.ts";
import type { Neuron } from "../../core/neuron.ts";
import { completeQueueOptions, type Patience, type QueuePolicy } from "../../core/queue.ts";
import type { TopicPattern } from "../../core/topic.ts";
import { checkCount } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { sendingTo } from "../wire/sending.ts";
import { SlowSubscribers } from "../wire/slow-subscribers.ts";
import { SocketGanglion } from "../wire/socket-ganglion.ts";
import type { PubSubOptions } from "./options.ts";
import { Publisher } from "./publisher.ts";
import { PubSubSynapse, type Subscriber } from "./synapse.ts";

const queueBytesMaxDefault = 16 * 1024 * 1024;
const queueBytesTotalMaxDefault = 256 * 1024 * 1024;
const utf8 = new TextEncoder();

export abstract class PublishingGanglion extends SocketGanglion<PubSubSynapse> {
  /** @internal */
  protected readonly publisher: Publisher;
  readonly #slow: SlowSubscribers<Subscriber, PubSubSynapse>;

  /**
   * @param policy The default for the queue of each subscriber.
   * @param stallMs If given, senders wait until a subscriber has taken nothing for this long.
   * @throws {UsageError} if an option is invalid.
   */
  constructor(
    options: Omit<PubSubOptions, "peers">,
    name: string,
    policy: QueuePolicy,
    stallMs?: number,
  ) {
    super(options, name);
    const { subscriptionsMax, prefixBytesMax, queue } = options;
    const { queueBytesMax = queueBytesMaxDefault, queueBytesTotalMax } = options;
    if (queueBytesTotalMax !== undefined) checkCount("queueBytesTotalMax", queueBytesTotalMax);
    this.publisher = new Publisher(
      {
        queue: completeQueueOptions({ ...queue, policy: queue?.policy ?? policy }),
        dropsByDefault: queue?.policy === undefined && policy !== "block",
        queueBytesMax,
        queueBytesTotalMax:
          queueBytesTotalMax ?? Math.max(queueBytesTotalMaxDefault, 16 * queueBytesMax),
        limits: { subscriptionsMax, prefixBytesMax },
      },
      {
        pauses: this.pauses,
        subscribersChanged: () => this.readinessChanged(),
        linksChanged: () => this.peersChanged(),
        nodeConnected: () => this.nodeConnected(),
        malformed: (cause, link) => this.malformed(cause, link),
        failed: (cause, place) => this.listenerFailed(cause, place),
        controlReceived: (message, link) => this.talked(message, link),
        lost: (link, heldCount) => this.countLost(link, heldCount),
      },
    );
    this.#slow = new SlowSubscribers<Subscriber, PubSubSynapse>(
      {
        subscribers: () => this.publisher.subscribers,
        stateOf: ({ link, outbox }) => ({
          outbox,
          remote: link.remote,
          nodeId: link.nodeId,
          isPassive: link.isWatcher,
          progress: stallMs === undefined ? undefined : outbox.progress,
        }),
        hasOthers: (subscriber) => this.#hasOthers(subscriber),
        caughtUp: ({ link }) => link.caughtUp(),
        report: (incident) => this.report(incident),
      },
      stallMs,
    );
  }

  #hasOthers(subscriber: Subscriber): boolean {
    const hasOther = (synapse: PubSubSynapse): boolean =>
      this.publisher.recipientsOf(synapse).some((each) => each !== subscriber) ||
      this.junction?.isHeard(synapse.topic) === true;
    return [...this.synapses.values()].some((each) => each.sent > 0 && hasOther(each));
  }

  /** A plexo peer has connected. */
  protected nodeConnected(): void {}

  // Sending.

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): PubSubSynapse {
    return new PubSubSynapse(topic, neuron, this);
  }

  /** @internal */
  protected override hasQueuedMessages(synapse: PubSubSynapse): boolean {
    return super.hasQueuedMessages(synapse) || this.publisher.holdsForAbsent(synapse);
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    for (const { link } of this.publisher.subscribers) if (link.hasBufferedBytes) return true;
    return false;
  }

  protected override offer(
    synapse: PubSubSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    const recipients = this.publisher.recipientsOf(synapse);
    if (recipients.length === 0) {
      // A kept message is not lost: late subscribers still get it.
      if (synapse.neuron?.isKept !== true && !this.#isReceivedElsewhere(impulse))
        synapse.countUnclaimed();
      return undefined;
    }
    synapse.reportUnclaimed();
    // Count one sent message per recipient, because each copy can arrive or be lost.
    synapse.sent += recipients.length - 1;
    synapse.bytesSent += (recipients.length - 1) * impulse.bytes.length;
    const wait = this.publisher.offer(recipients, synapse, impulse, patience);
    if (wait !== undefined) this.#slow.watch();
    return wait;
  }

  #isReceivedElsewhere(impulse: Impulse): boolean {
    if (this.isTransmittedHere(impulse)) return false;
    return this.isHandled(impulse) || this.junction?.hasRemoteReceiver?.(impulse, this) === true;
  }

  /** @internal Whether a handler of this process gets a message that the plexus offers. */
  protected isHandled({ topic }: Impulse): boolean {
    return this.junction?.hasHandler?.(topic, this) === true;
  }

  protected override topicsForgotten(): void {
    super.topicsForgotten();
    this.publisher.forgetRecipients();
  }

  protected override checkSize(synapse: PubSubSynapse, byteCount: number): void {
    if (byteCount <= this.messageBytesMax) return;
    throw new UsageError(
      `a message of ${byteCount} bytes of ${synapse.topic}, at most ${this.messageBytesMax} are ` +
        "sent; raise messageBytesMax at all nodes, or send it in parts",
      { details: { topic: synapse.topic, byteCount, bytesMax: this.messageBytesMax } },
    );
  }

  /**
   * Resolves when all subscribers have read all messages published so far. It does not wait for
   * subscribers that disconnect meanwhile, unless a pause of this process is the cause.
   * @throws {TransportError} (rejects) if a non-plexo subscriber has neither answered nor read
   *   anything for `heartbeat.timeoutMs`, or if such a pause has cost a message since the last flush.
   */
  protected override flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    return this.pauses.flush(() => this.publisher.flush(this.silenceMsMax, signal, since), since);
  }

  /** @internal */
  protected override sending(): Sending {
    return sendingTo(this.publisher.subscribers);
  }

  /** Sends the copy of a request or reply to the subscribers other than `peers`. */
  protected publishCopy(impulse: Impulse, peers: readonly string[]): void {
    const synapse =
      this.synapses.find(impulse.topic) ?? this.obtainPassing(impulse.topic, undefined);
    const all = this.publisher.recipientsOf(synapse);
    const recipients = all.filter(
      ({ link }) => link.isPeerAccepting && !peers.includes(link.peerId ?? ""),
    );
    if (recipients.length === 0) return;
    synapse.sent += recipients.length;
    synapse.bytesSent += recipients.length * impulse.bytes.length;
    const patience = { timeoutMs: this.sendTimeoutMs };
    this.publisher.offer(recipients, synapse, impulse, patience)?.catch(() => {});
    for (const { link, outbox } of recipients) {
      const isSent = outbox.isEmpty && !link.sizeErrorFor(synapse, impulse.bytes.length);
      if (isSent) link.markCopy();
    }
  }

  // Readiness.

  protected override wantedByPeers(): Iterable<TopicPattern> {
    return this.publisher.wantedTopics();
  }

  protected override receivers(topic: string): number {
    return this.#connectedRecipientsOf(topic).length;
  }

  protected override watchers(topic: string): number {
    return this.#connectedRecipientsOf(topic).filter(({ link }) => link.isWatcher).length;
  }

  #connectedRecipientsOf(topic: string): readonly Subscriber[] {
    return this.#recipientsOf(topic).filter((each) => this.publisher.returnOf(each) === undefined);
  }

  #recipientsOf(topic: string): readonly Subscriber[] {
    const known = this.synapses.find(topic);
    if (known !== undefined) return this.publisher.recipientsOf(known);
    return this.publisher.recipientsOfBytes(utf8.encode(topic));
  }

  protected override isReady(topic: string, receivers: number = 1 + this.watchers(topic)): boolean {
    this.checkSends();
    if (this.pauses.probing() !== undefined) return false;
    // A burst could exceed what is held for a subscriber that returns a moment after the others.
    if (this.#recipientsOf(topic).some((each) => this.publisher.returnOf(each)?.isImminent))
      return false;
    return this.receivers(topic) >= receivers;
  }
}
