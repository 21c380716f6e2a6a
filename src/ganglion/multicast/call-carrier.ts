/**
 * Carries request/reply frames in the multicast group for plexus control messages, where other
 * nodes drop them unread. The type's own group gets a copy only if it has further subscribers.
 */

import {
  type CallCarrier,
  type CarrierHost,
  checkFrameLength,
  type OutgoingFrame,
  withCallMark,
} from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import type { Talk } from "../../core/talk.ts";
import { callRoles, encodeCallMark } from "../../protocol/requests/call-mark.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlPlane } from "./control-plane.ts";
import type { MulticastSynapse } from "./synapse.ts";

export interface MulticastCallCarrierParts {
  readonly host: CarrierHost<MulticastSynapse>;
  readonly control: ControlPlane;
  readonly frameBytesMax: number;
  /** Gets the type an address, through which pattern subscribers discover the type. */
  willSend(synapse: MulticastSynapse): void;
}

export class MulticastCallCarrier implements CallCarrier {
  readonly #controlCarrier: Talk;
  readonly #parts: MulticastCallCarrierParts;

  constructor(controlCarrier: Talk, parts: MulticastCallCarrierParts) {
    this.#controlCarrier = controlCarrier;
    this.#parts = parts;
  }

  reaches(peer: string): boolean {
    return this.#controlCarrier.peers?.has(peer) === true;
  }

  check(frame: OutgoingFrame): void {
    if (frame.impulse !== undefined) this.#parts.host.checkSize(frame.impulse);
    checkFrameLength(frame, this.#parts.frameBytesMax, "messageBytesMax at all nodes");
  }

  send({ peer, topic, head, impulse }: OutgoingFrame): Wait {
    if (impulse === undefined) return this.#controlCarrier.say(topic, head, peer);
    this.#parts.host.sent(impulse);
    return this.#controlCarrier.say(topic, joinBytes(head, impulse.bytes), peer);
  }

  publish(impulse: Impulse, peers: readonly string[]): void {
    const { host, control } = this.#parts;
    const synapse = host.synapseOf(impulse);
    this.#parts.willSend(synapse);
    const role = impulse.call?.[0] ?? callRoles.request;
    const isReply = role === callRoles.reply;
    const hasOthers = control.hasSubscriber(synapse.topic, peers);
    // See `MessageForms.encode`.
    if (control.hasPyplexoPeers && !isReply && !hasOthers) return;
    // Before the type has an address, its subscribers may be unknown.
    if (!hasOthers && !control.hasPyplexoPeers && synapse.hasOutgoing) return;
    const targets = peers.map((peer) => ({ peer }));
    host.offer(withCallMark(impulse, encodeCallMark(role, targets)));
  }

  received(impulse: Impulse): Wait {
    return this.#parts.host.received(impulse);
  }
}
