/**
 * Learns where a client may publish. Only a PUBACK says that a message is denied, so the first messages
 * of each topic take QoS 1. A broker may also disconnect at each denied message (MQTT 5.0, 4.13.2).
 * Such a broker gets no second one, until a connection has ended for another reason.
 */
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { TransportError } from "../../util/errors.ts";
import { notAuthorizedCode, type Outcome } from "./connection.ts";

const topicsMax = 65_536;

export class PublishPermissions {
  readonly #hasLogin: boolean;
  readonly #permitted = new Set<string>();
  readonly #denied = new Map<string, TransportError>();
  #endsAtDenial = false;

  constructor(hasLogin: boolean) {
    this.#hasLogin = hasLogin;
  }

  /** True if a message must take QoS 1, and its outcome go to `note`. */
  isInDoubt(topic: string): boolean {
    return (this.#hasLogin || this.#endsAtDenial) && !this.#permitted.has(topic);
  }

  /** Defined if a message must not be sent. */
  refusalOf(topic: string): TransportError | undefined {
    return this.#endsAtDenial ? this.#denied.get(topic) : undefined;
  }

  note(topic: string, outcome: Outcome): void {
    if (typeof outcome === "string") {
      if (outcome !== "unconfirmed") evictOldest(this.#permitted.add(topic), topicsMax);
    } else if (isNotAuthorized(outcome)) {
      this.#permitted.delete(topic);
      evictOldest(this.#denied.set(topic, outcome), topicsMax);
    }
  }

  disconnected(cause: Error | undefined): void {
    this.#permitted.clear();
    if (cause instanceof TransportError && cause.details["reasonCode"] === notAuthorizedCode)
      this.#endsAtDenial = true;
    else this.#denied.clear();
  }
}

/** Other refusals, such as an exceeded quota, say nothing about the topic's next message. */
export function isNotAuthorized(refusal: unknown): boolean {
  // "as": the client library's error has the reason code of the PUBACK.
  return (refusal as { cause?: { code?: unknown } }).cause?.code === notAuthorizedCode;
}
