/** Publishes and receives the request frames of `BrokeredCalls` as NATS messages. */

import type { Impulse } from "../../core/impulse.ts";
import { topicHashOf } from "../../protocol/nats-headers.ts";
import { PeerError } from "../../util/errors.ts";
import { BrokeredCalls, type BrokeredCallsParts } from "../shared/call-carrier.ts";
import type { Marks } from "../shared/marks.ts";
import { controlMediumOf } from "./control-medium.ts";
import type { NatsSynapse } from "./data-plane.ts";
import { arrivalOf, HeaderWriter, publishOptionsOf } from "./headers.ts";
import type { NatsLink } from "./link.ts";
import type { ReplyInbox } from "./reply-inbox.ts";
import type { Subjects } from "./subjects.ts";

export interface NatsCallCarrierParts extends Omit<BrokeredCallsParts<NatsSynapse>, "link"> {
  readonly link: NatsLink;
  readonly subjects: Subjects;
  readonly replies: ReplyInbox;
  /** In a group, the name by which the ganglion recognises the echo of a request. */
  readonly client: string | undefined;
  readonly subscribersChanged: (topic: string) => void;
}

export class NatsCallCarrier extends BrokeredCalls<NatsSynapse> {
  readonly #parts: NatsCallCarrierParts;
  readonly #writer = new HeaderWriter();

  constructor(parts: NatsCallCarrierParts) {
    super({ ...parts, link: controlMediumOf(parts.link, parts.subjects) });
    this.#parts = parts;
  }

  override subscribersChanged(topic: string): void {
    super.subscribersChanged(topic);
    this.#parts.subscribersChanged(topic);
  }

  protected override subscribe(topic: string): void {
    const topicHash = topicHashOf(topic);
    this.#parts.link.subscribe({
      subject: this.#parts.subjects.of(topic),
      queue: undefined,
      callback: (error, message) => {
        if (error !== null) return;
        try {
          const { bytes, notes } = arrivalOf(message, topicHash);
          if (notes !== undefined) this.receive(topic, bytes, notes);
        } catch (cause) {
          // The regular subscription receives the same message, and reports the error.
          if (!(cause instanceof PeerError)) throw cause;
        }
      },
    });
  }

  protected override prepare(
    synapse: NatsSynapse,
    { topic, label, bytes }: Impulse,
    marks: Marks,
    byteCount: number,
  ): () => void {
    const { link, replies, client } = this.#parts;
    const { topicHash } = synapse;
    const headers = this.#writer.write({
      label,
      topicHash,
      marks: client ? { ...marks, client } : marks,
    });
    const options = publishOptionsOf(headers, replies.subjectFor(topic, label));
    return () => {
      // A trace header may not fit, or the current server may have a lower limit.
      if (headers.length + bytes.length > link.messageBytesMax) synapse.dropped("unsendable");
      else link.publish(synapse.subject, bytes, options, byteCount);
    };
  }
}
