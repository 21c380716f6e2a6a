/**
 * The will of a plexus. The broker publishes it when the connection ends without a DISCONNECT, so
 * subscribers need not wait for heartbeats to time out. Its payload is the peer's name in ASCII.
 */
import type { Will } from "./client-options.ts";
import { bytesOf } from "./properties.ts";
import type { Subscriber, SubscriptionTable } from "./subscription-table.ts";

const nameByteCount = 16;

export class Wills {
  readonly #topic: string;
  readonly #subscriptions: SubscriptionTable;
  readonly #subscriber: Subscriber;
  #lost: ((peer: string) => void) | undefined;

  constructor(topic: string, subscriptions: SubscriptionTable) {
    this.#topic = topic;
    this.#subscriptions = subscriptions;
    this.#subscriber = {
      kind: "plexo",
      filter: topic,
      receive: (message) => {
        const bytes = bytesOf(message);
        if (bytes.length === nameByteCount) this.#lost?.(String.fromCharCode(...bytes));
      },
    };
  }

  of(peer: string): Will {
    return { topic: this.#topic, payload: new TextEncoder().encode(peer) };
  }

  /** Subscribes to the wills of other peers. Undefined unsubscribes. */
  watch(lost: ((peer: string) => void) | undefined): void {
    if (lost === undefined) void this.#subscriptions.remove(this.#subscriber);
    else if (this.#lost === undefined) this.#subscriptions.add(this.#subscriber);
    this.#lost = lost;
  }
}
