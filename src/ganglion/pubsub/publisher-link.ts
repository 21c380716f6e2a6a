/** A subscriber's connection to one publisher. */

import type { Connection } from "../../io/connection.ts";
import { CompactReader } from "../../protocol/compact/reader.ts";
import type { Span } from "../../protocol/span.ts";
import type { ZmtpRevision } from "../../protocol/zmtp/greeting.ts";
import type { Peer } from "../../protocol/zmtp/handshake.ts";
import { encodeCancel, encodeSubscribe } from "../../protocol/zmtp/subscription.ts";
import {
  TopicMessageReader,
  type TopicMessageSink,
} from "../../protocol/zmtp/topic-message-reader.ts";
import { PeerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type CompactReceiver, WireLink, type WireLinkOwner } from "../wire/link.ts";
import { NumberedSynapses } from "../wire/numbered-synapses.ts";
import type { PubSubSynapse } from "./synapse.ts";

export interface PublisherLinkOwner extends WireLinkOwner, CompactReceiver<PublisherLink> {
  /**
   * Delivers a message from a non-plexo publisher. The next call overwrites the object `topic`.
   * @throws {PeerError} if the message turns out to be malformed.
   */
  arrived(link: WireLink, topic: Span, payload: Uint8Array): Wait;
}

/** Maximum bytes of unsent subscriptions, not counting the initial ones. */
const unreadBytesMax = 8 * 1024 * 1024;

export class PublisherLink extends WireLink implements TopicMessageSink {
  readonly #owner: PublisherLinkOwner;
  /** The synapses of the topics that the publisher has numbered. */
  readonly synapses: NumberedSynapses<PubSubSynapse> = new NumberedSynapses();
  readonly #reader = new TopicMessageReader(this);
  readonly #message = new CompactReader();
  #pendingBytesMax = unreadBytesMax;

  constructor(connection: Connection, owner: PublisherLinkOwner) {
    super(connection, owner);
    this.#owner = owner;
  }

  /** Sends the initial subscriptions, without a limit on their length. Call it once, after `ready`. */
  begin(prefixes: Iterable<Uint8Array>): void {
    const { output } = this;
    for (const prefix of prefixes) output.append(encodeSubscribe(prefix, this.#revision));
    this.#pendingBytesMax = output.pendingBytes + unreadBytesMax;
  }

  /** Subscribes to all topics with this prefix. Call only after `begin`. */
  subscribe(prefix: Uint8Array): void {
    this.#send(encodeSubscribe(prefix, this.#revision));
  }

  /** Cancels a subscription. */
  cancel(prefix: Uint8Array): void {
    this.#send(encodeCancel(prefix, this.#revision));
  }

  protected override receive(body: Span, more: boolean): void {
    if (this.isPlexoPeer) this.receiveCompact(body, more, this.#message, this.#owner);
    else this.#reader.frame(body, more);
  }

  /**
   * Sends a subscription, and disconnects if the publisher has stopped reading. After a reconnect
   * only the current subscriptions need to be sent.
   */
  #send(subscription: Uint8Array): void {
    const { output } = this;
    if (output.closed || this.isEnding) return;
    output.append(subscription);
    if (output.pendingBytes <= this.#pendingBytesMax) return;
    this.giveUp(
      new PeerError(
        `the publisher does not read: over ${unreadBytesMax} bytes of subscriptions wait`,
        { details: { unreadBytesMax } },
      ),
    );
  }

  // Called by the reader.

  message(topic: Span, payload: Uint8Array): void {
    this.countReceived();
    let wait: Wait;
    try {
      wait = this.#owner.arrived(this, topic, payload);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.dropMalformed(cause);
    }
    if (wait !== undefined) this.pauseUntil(wait);
  }

  malformed(cause: PeerError): void {
    this.countReceived();
    this.dropMalformed(cause);
  }

  get #revision(): ZmtpRevision {
    // "as": `ready` has set the peer.
    return (this.peer as Peer).revision;
  }
}
