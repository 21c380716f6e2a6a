/** Decides which topics the monitor requests the kept values of. */

import type { StateReadiness } from "../../core/state.ts";
import { isSender, type TypeDescription } from "../../plexus/network/description.ts";
import { UsageError } from "../../util/errors.ts";
import { KeptTopic, type KeptTopicOwner } from "./kept-topic.ts";
import type { TypeDescriptions } from "./types.ts";

/** The control protocol serves 16,384 topics, and the program may need some too. */
const topicsMax = 10_000;

export class KeptTopics {
  readonly #owner: KeptTopicOwner;
  readonly #failed: (what: string, cause: unknown) => void;
  /** Undefined for a topic that no neuron can have. */
  readonly #topics = new Map<string, KeptTopic | undefined>();
  #isFull = false;
  #isClosed = false;

  constructor(owner: KeptTopicOwner, failed: (what: string, cause: unknown) => void) {
    this.#owner = owner;
    this.#failed = failed;
  }

  find(topic: string): KeptTopic | undefined {
    return this.#topics.get(topic);
  }

  /** For a topic whose messages have keys. Its first message comes here, so none precedes it. */
  obtain(topic: string): KeptTopic | undefined {
    return this.#topics.get(topic) ?? (this.#topics.has(topic) ? undefined : this.#add(topic));
  }

  /**
   * Subscribes to the kept values of a topic, unless that has been done.
   * @param hasKeys Undefined if that is unknown.
   * @param isKeyed True if the type certainly has keys.
   */
  subscribe(topic: string, hasKeys?: boolean, isKeyed = false): void {
    const isNew = !this.#topics.has(topic);
    const kept = isNew ? this.#add(topic) : this.#topics.get(topic);
    if (kept === undefined) return;
    if (hasKeys !== undefined) kept.mayHaveKeys = hasKeys;
    kept.isKeyed = isKeyed;
    if (isNew) kept.recordEarlier();
  }

  described(topic: string, descriptions: TypeDescriptions): void {
    let isKept = false;
    let hasKeys = false;
    let isKeyed = false;
    for (const [sender, description] of descriptions) {
      const { kept } = description;
      const sends = isSender(description);
      this.senderDescribed(topic, sender, description);
      if (kept && sends && kept.hasKeys) isKeyed = true;
      // A sender that does not know the type cannot report whether it is kept.
      const mayKeep = kept === undefined && sends;
      isKept ||= mayKeep || Boolean(kept);
      hasKeys ||= mayKeep || (kept ? kept.hasKeys : false);
    }
    if (isKept) this.subscribe(topic, hasKeys, isKeyed);
  }

  senderDescribed(topic: string, sender: string, description: TypeDescription): void {
    if (description.kept && isSender(description))
      this.#owner.topics.sequenceOfSender(topic, sender).isKept = true;
  }

  /** Resolves when the snapshots of the topics so far have arrived. */
  ready(): Promise<readonly StateReadiness[]> {
    return Promise.all([...this.#topics.values()].flatMap((kept) => kept?.ready ?? []));
  }

  settle(): void {
    for (const kept of this.#topics.values()) kept?.settle();
  }

  /** Ends the subscriptions, and makes no more. */
  close(): void {
    this.#isClosed = true;
    for (const kept of this.#topics.values()) kept?.close();
  }

  #add(topic: string): KeptTopic | undefined {
    if (this.#isClosed || this.#owner.subscriber.internals.host.isClosing()) return undefined;
    if (this.#topics.size >= topicsMax) {
      const cause = new UsageError(`a monitor follows at most ${topicsMax} kept types`);
      if (!this.#isFull) this.#failed(`the kept values of ${topic} are not monitored`, cause);
      this.#isFull = true;
      return undefined;
    }
    try {
      this.#topics.set(topic, new KeptTopic(topic, this.#owner));
    } catch (cause) {
      if (!(cause instanceof UsageError)) throw cause;
      this.#topics.set(topic, undefined);
    }
    return this.#topics.get(topic);
  }
}
