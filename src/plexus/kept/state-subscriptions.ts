/**
 * The subscriptions of one replica at the transports that share their messages with other programs,
 * such as a service. A state needs every message, and not only this program's share.
 */

import type { Subscription } from "../../core/subscription.ts";
import type { AttachedGanglion } from "../attached-ganglion.ts";
import type { PlexusHost } from "../host.ts";
import { gangliaOf } from "./server-stores.ts";

export class StateSubscriptions {
  readonly #host: PlexusHost;
  readonly #topic: string;
  readonly #subscriptions = new Map<AttachedGanglion, Subscription>();

  constructor(host: PlexusHost, topic: string) {
    this.#host = host;
    this.#topic = topic;
    this.update();
  }

  get isEmpty(): boolean {
    return this.#subscriptions.size === 0;
  }

  /** Resolves when all are in effect. */
  async ready(): Promise<void> {
    await Promise.all([...this.#subscriptions.values()].map(({ ready }) => ready));
  }

  /** Subscribes at the transports that have joined the plexus since the last call. */
  update(): void {
    for (const attached of gangliaOf(this.#host, this.#topic)) {
      const { subscribeState } = attached;
      if (subscribeState === undefined || this.#subscriptions.has(attached)) continue;
      this.#subscriptions.set(attached, subscribeState(this.#topic));
    }
  }

  close(): void {
    for (const subscription of this.#subscriptions.values()) subscription.unsubscribe();
  }
}
