/**
 * Publishes status requests one at a time. They then leave the connection to commands and readings,
 * and a broker that ends the connection shows which request it forbids.
 */

import { nextImmediate } from "../../../io/immediate.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { because } from "../../../util/text/failure-reason.ts";
import type { Message } from "../../discovery/definition.ts";
import { entitiesMax } from "../../discovery/limits.ts";
import { quoted } from "../../discovery/template/values.ts";
import type { DeviceHost } from "../../host.ts";

/** In a row. One failure may be an outage. */
export const failuresMax = 2;

interface Progress {
  sending(): void;
  /** Not called for requests that the queue has refused or discarded. */
  ended(isSent: boolean): void;
}

interface Waiting {
  readonly messages: readonly Message[];
  readonly kind: object;
  readonly progress: Progress | undefined;
}

const encoder = new TextEncoder();

export class RequestQueue {
  readonly #host: DeviceHost;
  /** By topic, so each device has at most one entry. */
  readonly #waiting = new Map<string, Waiting>();
  /** By topic: its failures in a row. It is 0 after a success, and absent before the first attempt. */
  readonly #failures = new Map<string, number>();
  /** By kind: at how many topics in a row the connection has ended at their first request. */
  readonly #cuts = new Map<object, number>();
  #isSending = false;
  #isClosed = false;

  constructor(host: DeviceHost) {
    this.#host = host;
  }

  /**
   * @param messages All have the same topic.
   * @param kind The same for the topics that one line of an ACL usually covers.
   */
  add(messages: readonly Message[], kind: object, progress?: Progress): void {
    const topic = messages[0]?.topic;
    if (topic === undefined || this.#host.sender.isPassive()) return;
    this.#waiting.set(topic, { messages, kind, progress });
    if (!this.#isSending) void this.#sendAll();
  }

  clear(): void {
    this.#waiting.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.clear();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    for (const [topic, waiting] of this.#waiting) {
      this.#waiting.delete(topic);
      if (!this.#isForbidden(topic, waiting.kind)) await this.#send(topic, waiting);
    }
    this.#isSending = false;
  }

  /** Without the limit for a kind, each forbidden device would cost two connections. */
  #isForbidden(topic: string, kind: object): boolean {
    const count = this.#failures.get(topic);
    return count !== 0 && Math.max(count ?? 0, this.#cuts.get(kind) ?? 0) >= failuresMax;
  }

  async #send(topic: string, { messages, kind, progress }: Waiting): Promise<void> {
    progress?.sending();
    try {
      for (const { payload } of messages)
        await this.#host.broker.publish(topic, encoder.encode(payload));
    } catch (cause) {
      // The link learns of a lost connection after the messages that it has cost.
      await nextImmediate();
      this.#failed(topic, kind, cause);
      progress?.ended(false);
      return;
    }
    if (!this.#failures.has(topic)) this.#cuts.delete(kind);
    evictOldest(this.#failures.set(topic, 0), entitiesMax);
    progress?.ended(true);
  }

  #failed(topic: string, kind: object, cause: unknown): void {
    const before = this.#failures.get(topic);
    evictOldest(this.#failures.set(topic, (before ?? 0) + 1), entitiesMax);
    const isFirstCut = before === undefined && !this.#host.broker.isConnected;
    if (isFirstCut) this.#cuts.set(kind, (this.#cuts.get(kind) ?? 0) + 1);
    if (this.#isClosed || !this.#isForbidden(topic, kind)) return;
    const who = isFirstCut ? "further devices of this firmware are" : "it is";
    const what = because(
      `a request for a device's state has failed, and ${who} no longer asked`,
      cause,
    );
    const message = `${what}; permit this program to publish on ${quoted(topic)}, and restart it`;
    this.#host.report({ kind: "status-request-failed", code: "request-denied", message, cause });
  }
}
