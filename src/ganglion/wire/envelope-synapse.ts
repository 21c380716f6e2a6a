/** The per-topic state of transports that send envelopes: pair and `CustomGanglion`. */
import { EnvelopeTopic } from "../../protocol/envelope.ts";
import { WireSynapse } from "../transport.ts";

export class EnvelopeSynapse extends WireSynapse {
  #envelopes: EnvelopeTopic | undefined;

  /** Created on the first send, because many topics are only received. */
  get envelopes(): EnvelopeTopic {
    this.#envelopes ??= new EnvelopeTopic(this.topicBytes);
    return this.#envelopes;
  }
}
