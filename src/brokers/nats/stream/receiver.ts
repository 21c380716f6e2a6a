/**
 * Passes the messages of a stream to the subscribers that are meant to get them. A stream also delivers
 * the messages that this program has sent, which some of its subscribers have already got.
 */
import {
  audiences,
  type Delivery,
  describeDelivery,
  type Pairing,
} from "../../../core/delivery.ts";
import type { Impulse } from "../../../core/impulse.ts";
import type { Label } from "../../../core/impulse-id.ts";
import { dropIncident } from "../../../core/incident.ts";
import { topicHashOf } from "../../../protocol/nats-headers.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import type { PlexoError } from "../../../util/errors.ts";
import type { DataPlaneOwner, NatsSynapse } from "../data-plane.ts";
import { arrivalOf, deliveryOf, messageIdOf } from "../headers.ts";
import type { NatsLink } from "../link.ts";
import type { Subjects } from "../subjects.ts";
import type { StreamConsumer } from "./consumer.ts";
import { InFlight, type InFlightParts } from "./in-flight.ts";
import type { StartedJob } from "./job-queue.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { PendingAck } from "./pending-ack.ts";
import { RetriedLetter } from "./retried-letter.ts";
import type { StoredMessage } from "./stored-message.ts";

/**
 * How many ids of messages forwarded from other networks are remembered, to skip them when the
 * stream delivers them back.
 */
const forwardedMax = 8_192;

export class StreamReceiver {
  readonly inFlight: InFlight;
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #owner: DataPlaneOwner;
  /** The origins of locally transmitted messages: one for each plexus. */
  readonly #ownOrigins = new Set<string>();
  readonly #forwarded = new Set<string>();

  constructor(
    link: NatsLink,
    owner: DataPlaneOwner,
    parts: Omit<InFlightParts, "gaveUp" | "slow" | "failed">,
  ) {
    this.#options = parts.options;
    this.#subjects = parts.subjects;
    this.#link = link;
    this.#owner = owner;
    this.inFlight = new InFlight({
      ...parts,
      gaveUp: (pending, cause) => this.#reportDeadLetter(pending, cause),
      slow: (pending) => this.#reportSlow(pending),
      failed: (what, cause) => owner.failed(what, cause),
    });
  }

  /** Call it with each message for the stream, before the local subscribers get it. */
  sending(impulse: Impulse): void {
    const { label, source, topic, audience } = impulse;
    if (label === undefined) return;
    if (source === undefined) this.#ownOrigins.add(originOf(label));
    // A message with an audience is already left to another service of the plexus.
    if (source !== undefined || audience !== 0) {
      evictOldest(this.#forwarded.add(messageIdOf(topic, label)), forwardedMax);
    } else if (this.#options.service !== undefined) {
      // The handlers of a service get their own program's jobs from the stream too.
      impulse.limitTo(audiences.sent);
    }
  }

  /** Asks the server to redeliver a message that cannot be processed here. */
  refuse(message: StoredMessage, target: string, cause: PlexoError): void {
    const receipt = this.inFlight.begin(message, target);
    receipt?.failed(cause);
    receipt?.release();
  }

  /**
   * Delivers a message from the consumer that a program of a service has for a state.
   * @throws {PeerError} if the id is invalid.
   */
  toStates(synapse: NatsSynapse, message: StoredMessage, consumer: StreamConsumer): undefined {
    const { bytes, label, notes } = arrivalOf(message, synapse.topicHash);
    const delivery = this.#deliveryOf(message, 1, synapse.topicHash);
    if (this.#isOwn(label) || this.#forwarded.has(delivery.messageId)) {
      message.ack();
      return undefined;
    }
    // A state takes each message once, but the ack waits for its queue, which limits the backlog.
    const receipt = new PendingAck(message, 1, () => message.ack());
    const audience = audiences.broadcast;
    const missedAtMs = consumer.missed.date(message);
    synapse.backlog.take({
      bytes,
      label,
      notes: { delivery, receipt, audience, missedAtMs, staysInProcess: true, ...notes },
    });
    return undefined;
  }

  /**
   * Delivers a message from the consumer of a subscription.
   * @param hasStateCopy True if the states get new messages from a consumer of their own.
   * @throws {PeerError} if the id is invalid.
   */
  toHandlers(
    synapse: NatsSynapse,
    message: StoredMessage,
    consumer: StreamConsumer,
    hasStateCopy: boolean,
    pairing: Pairing | undefined,
  ): StartedJob | undefined {
    const { topic, topicHash } = synapse;
    const { bytes, label: id, notes } = arrivalOf(message, topicHash);
    const { service, attemptsMax } = this.#options;
    const isOwn = this.#isOwn(id);
    const isForwarded =
      id !== undefined && this.#forwarded.size > 0 && this.#forwarded.has(messageIdOf(topic, id));
    // The subscribers here have already got these.
    if (isForwarded || (isOwn && service === undefined)) {
      message.ack();
      return undefined;
    }
    const receipt = this.inFlight.begin(message, consumer.target);
    if (receipt === undefined) {
      synapse.backlog.pauseUntil(this.#flushed());
      return undefined;
    }
    receipt.pairing = pairing;
    // After a redelivery, the previous program may have crashed on this message or on the next one.
    // To tell which, the server gets the ack or NAK of this message before another takes its slot.
    const isRedelivered = service !== undefined && message.info.deliveryCount > 1;
    const confirmed = isRedelivered ? receipt.ended().then(() => this.#flushed()) : undefined;
    const [isReplayed, isBacklog] = [consumer.isReplay(message), consumer.isBacklog(message)];
    const isShare = hasStateCopy && !isReplayed && !isBacklog;
    synapse.backlog.take({
      // Only crashes get a message beyond its last attempt. It then runs alone.
      confirmed: receipt.attempt > attemptsMax ? confirmed : undefined,
      bytes,
      label: id,
      notes: {
        delivery: this.#deliveryOf(message, receipt.attempt, topicHash),
        receipt,
        isReplayed,
        isBacklog,
        missedAtMs: consumer.missed.date(message),
        audience: isOwn ? audiences.returned : isShare ? audiences.share : undefined,
        staysInProcess: isOwn || pairing?.isMain === false,
        ...notes,
      },
    });
    return service === undefined ? undefined : startedJobOf(receipt, confirmed);
  }

  /** Delivers the job of a dead letter. It publishes nothing, so no other service gets the job again. */
  retry(letter: RetriedLetter): StartedJob | undefined {
    const { topic, data: bytes, delivery, notes } = letter;
    const synapse = this.#owner.synapseFor(topic);
    if (typeof synapse === "string") {
      letter.nak();
      return undefined;
    }
    const receipt = this.inFlight.beginRetry(letter);
    const job = { delivery, receipt, audience: audiences.share };
    synapse.backlog.take({ bytes, label: undefined, notes: { ...notes, ...job } });
    return startedJobOf(receipt);
  }

  #isOwn(label: Label | undefined): boolean {
    return (
      label !== undefined && this.#ownOrigins.size > 0 && this.#ownOrigins.has(originOf(label))
    );
  }

  #deliveryOf(message: StoredMessage, attempt: number, topicHash: number): Delivery {
    const { stream, streamSequence } = message.info;
    const info = { stream, streamSequence, deliveryCount: attempt };
    return deliveryOf(message.headers, info, new Date(message.storedAtMs), topicHash);
  }

  #describe({ message, attempt }: PendingAck): { topic: string; delivery: Delivery } {
    if (message instanceof RetriedLetter) return message;
    const topic = this.#subjects.topicOf(message.subject);
    return { topic, delivery: this.#deliveryOf(message, attempt, topicHashOf(topic)) };
  }

  #reportDeadLetter(pending: PendingAck, cause: unknown): void {
    const { topic, delivery } = this.#describe(pending);
    const synapse = this.#owner.synapseFor(topic);
    if (typeof synapse === "object") synapse.countDropped("dead-letter", 1);
    const incident = dropIncident("dead-letter", 1, cause);
    const message = `${incident.message} (${describeDelivery(delivery)})`;
    this.#owner.report({ ...incident, message, topic, delivery });
  }

  #reportSlow(pending: PendingAck): void {
    const { topic, delivery } = this.#describe(pending);
    const message =
      `a job has been running for more than ${this.#options.ackWaitMs} ms (${describeDelivery(delivery)}); ` +
      "if its handler hangs, no other worker gets the job until this one ends";
    this.#owner.report({ kind: "slow-handler", code: "long-job", message, topic, delivery });
  }

  /** Resolves when the server has received all acks, or cannot be reached. */
  #flushed(): Promise<void> {
    return this.#link.flushed().catch(() => {});
  }
}

/** @param confirmed Frees the slot, if the end of the job does not. */
function startedJobOf(receipt: PendingAck, confirmed?: Promise<void>): StartedJob {
  const ended = confirmed ?? (receipt.hasEnded ? undefined : receipt.ended());
  return { concurrency: receipt.concurrency, ended };
}

function originOf({ originHigh, originLow }: Label): string {
  return `${originHigh}:${originLow}`;
}
