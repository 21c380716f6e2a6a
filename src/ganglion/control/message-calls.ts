/**
 * Carries call frames for a transport that delivers whole messages to all peers. A request or a
 * reply is one ordinary envelope, with the frame's header in the call mark.
 */

import {
  type CallCarrier,
  type CarrierHost,
  type OutgoingFrame,
  withCallMark,
} from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import type { Label } from "../../core/impulse-id.ts";
import { isOrderedFrame, isResponderFrame } from "../../protocol/requests/call-kinds.ts";
import { encodeCallMark, signedHead } from "../../protocol/requests/call-mark.ts";
import { joinBytes } from "../../protocol/zmtp/join-bytes.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { EnvelopeSynapse } from "../wire/envelope-synapse.ts";
import type { Carrier, Outbox } from "../wire/outbox.ts";

export interface MessageCallsParts {
  readonly host: CarrierHost<EnvelopeSynapse>;
  readonly carrier: Carrier<EnvelopeSynapse>;
  /** The send queues for ordinary messages and for control messages. */
  readonly messages: Outbox<EnvelopeSynapse>;
  readonly control: Outbox<EnvelopeSynapse>;
  /** The name by which peers address this ganglion. */
  readonly name: string;
  /** Wraps a control message for one peer. */
  wrap(frame: Uint8Array, peer: string): readonly [EnvelopeSynapse, Impulse];
}

export class MessageCalls implements CallCarrier {
  readonly #parts: MessageCallsParts;
  /**
   * The id of the last published message. Its further frames are sent as control messages, so that
   * subscribers get it only once.
   */
  #published: Label | undefined;

  constructor(parts: MessageCallsParts) {
    this.#parts = parts;
  }

  reaches(): boolean {
    return true;
  }

  check({ impulse }: OutgoingFrame): void {
    if (impulse !== undefined) this.#parts.host.checkSize(impulse);
  }

  send(frame: OutgoingFrame): Wait {
    const { carrier, messages, control } = this.#parts;
    const [synapse, impulse] = this.#envelopeOf(frame);
    const { length } = impulse.bytes;
    const carry = (): void => carrier.carry(synapse, impulse);
    if (isOrderedFrame(frame.head)) return messages.after(carry, length);
    const send = (): Wait => control.after(carry, length);
    return isResponderFrame(frame.head) ? messages.reply(send, length) : send();
  }

  received(impulse: Impulse): Wait {
    return this.#parts.host.received(impulse);
  }

  #envelopeOf({ peer, head, impulse }: OutgoingFrame): readonly [EnvelopeSynapse, Impulse] {
    const { host } = this.#parts;
    if (impulse === undefined) return this.#parts.wrap(head, peer);
    host.sent(impulse);
    if (impulse.label === this.#published) {
      return this.#parts.wrap(joinBytes(head, impulse.bytes), peer);
    }
    this.#published = impulse.label;
    const mark = encodeCallMark(impulse.call?.[0] ?? 0, [
      { peer, head: signedHead(this.#parts.name, head) },
    ]);
    return [host.synapseOf(impulse), withCallMark(impulse, mark)];
  }
}
