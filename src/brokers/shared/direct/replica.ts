/**
 * The responder's side of direct requests, for one topic.
 *
 * A replica that receives requests for others invites its requesters to send directly. Once all do,
 * it unsubscribes from the topic, and stays only in the responders' queue group. Whenever it may
 * need the topic, it subscribes again.
 *
 * It is subscribed while any of these holds:
 * - A requester of the last 60 s has not switched. The replica subscribes before its `welcome`.
 * - Its plexus has a subscriber of the type, a second ganglion or a parent, or its ganglion has a
 *   `group`.
 * - It has seen no direct request for 10 s, or none since it first heard from another responder.
 * - It has received `subscribe` in the last 60 s.
 * - It has ever received a plain message of the type.
 */

import { background, type ClockTimer, systemClock } from "../../../io/clock.ts";
import { sessionMemoryMs } from "../../../protocol/requests/call-frame.ts";
import { callRoles, senderOf, targetsOf } from "../../../protocol/requests/call-mark.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import type { Arrival } from "../marks.ts";
import type { DirectChannel } from "./channel.ts";
import {
  type DirectMessage,
  type DirectRequest,
  type Path,
  toReplicas,
  toUnsubscribed,
} from "./messages.ts";
import { ReceiptAudit } from "./receipts.ts";
import { RelayFilter } from "./relay-filter.ts";

export interface ReplicaOwner {
  /** True if only the handler needs the topic's messages. */
  canUnsubscribe(): boolean;
  setSubscribed(isSubscribed: boolean): void;
  sendPath(peer: string, path: Path): void;
  /** @throws {PeerError} if the mark is malformed. */
  requested(request: DirectRequest): void;
  /** Delivers a relayed message. */
  deliver(arrival: Arrival): void;
  /** True if messages have arrived that `admits` has yet to see. */
  hasBacklog(): boolean;
  tooLongToRelay(): void;
}

interface Requester {
  path: Path;
  /** True if its direct messages arrive. */
  isCapable: boolean;
  /** True from a probe until the `hello` that follows it. */
  hasProbed: boolean;
  /** True once the broker has let it publish a request on the topic. */
  isPermitted: boolean;
  heardMs: number;
}

const tickMs = 250;
/** Without requests there are no receipts, so nothing shows that the group still relays. */
const idleMsMax = 10_000;
/** How long a replica stays subscribed after a sign that the group does not relay. */
const holdMs = 60_000;
/** How long relays may still arrive after subscribing. A broker drops a paused member before that. */
const relayMsMax = 600_000;
const requestersMax = 16_384;
/** Keeps a receipt short enough for any broker. */
const receiptSequencesMax = 100;

export class Replica {
  readonly #topic: string;
  readonly #channel: DirectChannel;
  readonly #owner: ReplicaOwner;
  readonly #subscriptions: readonly (() => void)[];
  readonly #requesters = new Map<string, Requester>();
  readonly #audit = new ReceiptAudit();
  /** The receipts to send, by replica. */
  readonly #receipts = new Map<string, number[]>();
  #relays: { readonly filter: RelayFilter; readonly unsubscribe: () => void } | undefined;
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isSubscribed = true;
  #hasSiblings = false;
  /** A relay is slower and less reliable than the topic, so a replica relies on it only once. */
  #hasPlainMessages = false;
  #heldUntilMs = Number.NEGATIVE_INFINITY;
  /** When there was last a sign of direct requests. */
  #activeMs = Number.NEGATIVE_INFINITY;
  #subscribedMs = 0;

  constructor(topic: string, channel: DirectChannel, owner: ReplicaOwner) {
    this.#topic = topic;
    this.#channel = channel;
    this.#owner = owner;
    this.#subscriptions = [channel.name, toReplicas].map((to) =>
      channel.subscribe(topic, to, this.#receive),
    );
  }

  close(): void {
    this.subscribe();
    this.#revokeAll();
    this.#sendReceipts();
    this.#endRelays();
    this.#timer?.cancel();
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  readonly #receive = (message: DirectMessage, from: string): void => {
    this.#startTimer();
    if (message.kind === "request") this.#receiveRequest(message, from);
    else if (message.kind === "probe") this.#heard(from).hasProbed = true;
    else if (message.kind === "switched") this.#switched(from);
    else if (message.kind === "relay") this.#receiveRelayed(message.arrival);
    else if (message.kind === "receipt") {
      for (const sequence of message.sequences) this.#audit.confirmed(sequence);
    } else this.#hold();
  };

  // Requesters.

  /** Call it before the `welcome` is sent, so that the subscription precedes the requests. */
  receiveHello(peer: string): void {
    const requester = this.#heard(peer);
    const { hasProbed, path } = requester;
    requester.hasProbed = false;
    if (hasProbed || path === "direct") requester.isCapable = hasProbed;
    if (!requester.isCapable) requester.path = "topic";
    if (requester.path !== "direct") this.subscribe();
    if (hasProbed || path !== "topic") this.#owner.sendPath(peer, requester.path);
  }

  /**
   * A request, for any replica, has arrived on the topic.
   * @throws {PeerError} if the mark is malformed.
   */
  observe(mark: Uint8Array): void {
    const targets = targetsOf(mark);
    if (targets.length === 0) return;
    const own = targets.find(({ peer }) => peer === this.#channel.name);
    if (own === undefined) this.#hasSiblings = true;
    const sender = senderOf((own ?? targets[0])?.head);
    if (sender === undefined) {
      this.#markActive();
      return;
    }
    const requester = own === undefined ? this.#requesters.get(sender) : this.#heard(sender);
    if (requester === undefined) return;
    requester.isPermitted = true;
    if (requester.path !== "topic" || !requester.isCapable || !this.#wantsDirectRequests) return;
    requester.path = "invited";
    this.#owner.sendPath(sender, "invited");
  }

  #switched(peer: string): void {
    const requester = this.#requesters.get(peer);
    if (requester?.path !== "invited") return;
    requester.path = "direct";
    this.#markActive();
    this.update();
  }

  #receiveRequest(request: DirectRequest, from: string): void {
    if (this.#requesters.get(from)?.isPermitted !== true) return;
    this.#markActive();
    for (const { peer } of targetsOf(request.mark)) {
      if (peer === this.#channel.name) this.#audit.requested(request.sequence);
    }
    this.#heard(from);
    this.#owner.requested(request);
  }

  #heard(peer: string): Requester {
    let requester = this.#requesters.get(peer);
    if (requester === undefined) {
      requester = {
        path: "topic",
        isCapable: false,
        hasProbed: false,
        isPermitted: false,
        heardMs: 0,
      };
      evictOldest(this.#requesters.set(peer, requester), requestersMax);
    }
    requester.heardMs = systemClock.nowMs();
    return requester;
  }

  #revokeAll(): void {
    for (const [peer, requester] of this.#requesters) {
      if (requester.path !== "topic") this.#owner.sendPath(peer, "topic");
      requester.path = "topic";
    }
  }

  // The queue group.

  /**
   * The broker has given a message of the topic to this member.
   * @throws {PeerError} if its mark is malformed.
   */
  receiveShare(arrival: Arrival): void {
    const { label, notes } = arrival;
    if (isForAllReplicas(arrival)) this.#relay(arrival);
    if (notes?.call?.[0] !== callRoles.request || label === undefined) return;
    for (const { peer, head } of targetsOf(notes.call)) {
      if (head.length === 0 && /^[0-9a-f]{16}$/.test(peer)) this.#confirm(peer, label.sequence);
    }
  }

  /** The group may have a new member. Only further requests show whether it relays. */
  groupChanged(): void {
    this.#activeMs = Number.NEGATIVE_INFINITY;
    this.subscribe();
  }

  #confirm(peer: string, sequence: number): void {
    this.#markActive();
    const sequences = this.#receipts.get(peer) ?? [];
    this.#receipts.set(peer, sequences);
    if (sequences.push(sequence) === receiptSequencesMax) this.#sendReceipts();
  }

  #sendReceipts(): void {
    for (const [peer, sequences] of this.#receipts) {
      if (peer === this.#channel.name) this.#receive({ kind: "receipt", sequences }, peer);
      else this.#channel.send(this.#topic, peer, { kind: "receipt", sequences });
    }
    this.#receipts.clear();
  }

  #relay(arrival: Arrival): void {
    if (!this.#channel.send(this.#topic, toUnsubscribed, { kind: "relay", arrival })) {
      const isTooLong = this.#channel.send(this.#topic, toReplicas, { kind: "subscribe" });
      if (isTooLong && !this.#isIdle) this.#owner.tooLongToRelay();
    }
    this.#receiveRelayed(arrival);
  }

  #receiveRelayed(arrival: Arrival): void {
    if (this.#relays !== undefined && this.#isFirst(arrival, "relay")) this.#owner.deliver(arrival);
  }

  /** Whether to deliver a message that has arrived on the topic. */
  admits(arrival: Arrival): boolean {
    return !isForAllReplicas(arrival) || this.#isFirst(arrival, "topic");
  }

  #isFirst(arrival: Arrival, source: "topic" | "relay"): boolean {
    if (!this.#hasPlainMessages) {
      this.#hasPlainMessages = true;
      this.subscribe();
      this.#revokeAll();
    }
    const isFirst = this.#relays?.filter.isFirst(arrival, source) ?? true;
    if (this.#relays?.filter.isFull === true) this.#endRelays();
    return isFirst;
  }

  #endRelays(): void {
    this.#relays?.unsubscribe();
    this.#relays = undefined;
  }

  // The subscription to the topic.

  get isSubscribed(): boolean {
    return this.#isSubscribed;
  }

  get #wantsDirectRequests(): boolean {
    if (!this.#hasSiblings || this.#hasPlainMessages) return false;
    return this.#channel.isUsable(this.#topic) && this.#owner.canUnsubscribe();
  }

  get #isIdle(): boolean {
    return systemClock.nowMs() - this.#activeMs > idleMsMax;
  }

  get #needsTopic(): boolean {
    const nowMs = systemClock.nowMs();
    if (!this.#wantsDirectRequests || this.#isIdle || nowMs < this.#heldUntilMs) return true;
    for (const [peer, { path, heardMs }] of this.#requesters) {
      if (nowMs - heardMs > sessionMemoryMs) this.#requesters.delete(peer);
      else if (path !== "direct") return true;
    }
    // Only a requester's direct messages show that relays would arrive too.
    return this.#requesters.size === 0;
  }

  /** Subscribes or unsubscribes, as needed now. */
  update(): void {
    if (this.#needsTopic) this.subscribe();
    else if (this.#isSubscribed) {
      this.#relays ??= {
        filter: new RelayFilter(),
        unsubscribe: this.#channel.subscribe(this.#topic, toUnsubscribed, this.#receive),
      };
      this.#isSubscribed = false;
      this.#owner.setSubscribed(false);
    }
  }

  subscribe(): void {
    if (this.#isSubscribed) return;
    this.#isSubscribed = true;
    this.#subscribedMs = systemClock.nowMs();
    this.#owner.setSubscribed(true);
  }

  #hold(): void {
    this.#heldUntilMs = systemClock.nowMs() + holdMs;
    this.subscribe();
  }

  #markActive(): void {
    this.#activeMs = systemClock.nowMs();
    this.#startTimer();
  }

  #startTimer(): void {
    this.#timer ??= background.startTimer(tickMs, () => this.#tick());
  }

  #tick(): void {
    this.#sendReceipts();
    if (!this.#audit.tick()) this.#auditFailed();
    if (!this.#owner.hasBacklog()) this.#relays?.filter.tick();
    this.update();
    const subscribedForMs = this.#isSubscribed ? systemClock.nowMs() - this.#subscribedMs : 0;
    if (subscribedForMs > relayMsMax) this.#endRelays();
    this.#timer = undefined;
    if (!this.#isIdle || this.#relays !== undefined) this.#startTimer();
  }

  #auditFailed(): void {
    if (this.#heldUntilMs - systemClock.nowMs() < holdMs / 2) {
      this.#channel.send(this.#topic, toReplicas, { kind: "subscribe" });
      this.#hold();
    }
    // The broker may have refused the copy, so each requester has to show its permission again.
    this.#revokeAll();
  }
}

/** True for a plain message. */
function isForAllReplicas({ notes }: Arrival): boolean {
  if (notes?.isRequest === true) return false;
  const role = notes?.call?.[0];
  return role === undefined || role === callRoles.reply;
}
