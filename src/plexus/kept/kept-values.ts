/** Subscribes to kept topics, and maintains a replica of each from snapshots and live messages. */

import { ClosedError, UsageError } from "../../errors.ts";
import { type Label, originOfText, textOfOrigin } from "../../identity.ts";
import { Impulse } from "../../impulse.ts";
import { notesOf } from "../../impulse-fields.ts";
import { failureIncident } from "../../incident.ts";
import type { Neuron } from "../../neuron.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import { type MessageId, sendersMax } from "../../protocol/kept/following.ts";
import type { KeptValue, PlexusId } from "../../protocol/kept/message.ts";
import type { ReadyOutput } from "../../protocol/kept/talk.ts";
import { Receptor } from "../../receptor.ts";
import type { StateSource } from "../../state.ts";
import type { Subscription } from "../../subscription.ts";
import { isReserved } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import type { PlexusHost } from "../host.ts";
import { inEffectMsMax, within } from "../within.ts";
import { Feed, type Waiting } from "./feed.ts";
import { Followed, followedValuesMax, type Taker } from "./followed.ts";

/** A message that arrived while this code was loading. */
export interface EarlyMessage {
  readonly value: unknown;
  readonly impulse: Impulse;
}

export class KeptValues implements ControlHandler {
  readonly #host: PlexusHost;
  readonly #router: ControlRouter;
  readonly #followed = new Map<string, Followed>();
  #last = { originHigh: 0, originLow: 0, text: "" };

  constructor(host: PlexusHost, router: ControlRouter) {
    this.#host = host;
    this.#router = router;
  }

  /**
   * Creates the source for a state of the neuron.
   * @param early Messages that arrived while this code was loading.
   */
  sourceOf<T>(neuron: Neuron<T>, early: Iterable<EarlyMessage> = []): StateSource<T> {
    const followed = this.#follow(neuron);
    for (const { value, impulse } of early) {
      // The replica already has the values that this plexus still keeps.
      const isOwn = impulse.label && this.#senderOf(impulse.label) === this.#host.origin.text;
      if (isOwn !== true) this.#heard(followed, value, impulse);
    }
    return followed.sourceFor<T>();
  }

  /** Replays the kept values of a neuron to a receptor, in addition to its live messages. */
  feed(neuron: Neuron, receptor: Receptor, { ended }: Subscription): void {
    const followed = this.#follow(neuron);
    const taker: Taker = (value, impulse) => feed.take(value, impulse);
    const isKept = (waiting: Waiting): boolean => followed.isKept(taker, waiting);
    const feed = new Feed(followed.neuron, receptor, followed.ledger, isKept);
    followed.add(taker);
    followed.tellAll(taker);
    void ended.then(() => followed.leave(taker));
  }

  #follow(neuron: Neuron): Followed {
    const known = this.#followed.get(neuron.name);
    if (known !== undefined) return known;
    const { name: topic } = neuron;
    const followed = new Followed(
      neuron,
      this.#host.origin.text,
      this.#host.crossingOf(neuron),
      () => {
        subscription?.unsubscribe();
        this.#followed.delete(topic);
        this.#router.unsubscribe(topic);
        followed.end(new ClosedError("the state was closed before it was ready"));
      },
    );
    // Subscribe before requesting the snapshot, to miss no update.
    const hear = (value: unknown, impulse: Impulse): void => this.#heard(followed, value, impulse);
    const subscription = !isReserved(topic)
      ? this.#host.addReceptor(neuron, new Receptor(neuron, hear, {}))
      : undefined;
    if (subscription !== undefined) {
      followed.inEffect = within(inEffectMsMax, subscription.ready);
    }
    this.#followed.set(topic, followed);
    this.#router.subscribe(topic, followed.view);
    return followed;
  }

  /** Whether a replica records the messages of a topic. */
  isFollowing(topic: string): boolean {
    return this.#followed.has(topic);
  }

  /** A live message has arrived. */
  #heard(followed: Followed, value: unknown, { label }: Impulse): void {
    const { name: topic } = followed.neuron;
    const id = label && { sender: this.#senderOf(label), sequence: label.sequence };
    this.#router.driverOf(topic).act((talk, nowMs) => {
      const isNews = !id || talk.heardMessage(topic, id, nowMs);
      if (isNews) this.#put(followed, value, id);
    });
  }

  /** Caches the last sender, because nearly all messages have the same sender as the one before. */
  #senderOf(label: Label): PlexusId {
    const { originHigh, originLow } = label;
    const isSame = originLow === this.#last.originLow && originHigh === this.#last.originHigh;
    if (!isSame) this.#last = { originHigh, originLow, text: textOfOrigin(label) };
    return this.#last.text;
  }

  /** Decodes a value from a snapshot, and adds it to the replica. */
  valueReceived(topic: string, sender: PlexusId, { sequence, payload, fields }: KeptValue): void {
    const followed = this.#followed.get(topic);
    if (followed === undefined) return;
    const { neuron } = followed;
    const label = { ...originOfText(sender), sequence, hops: 0 };
    // A copy, because a reactant may get it later.
    const impulse = Impulse.ofBytes(neuron, payload.slice(), undefined, label);
    let value: unknown;
    try {
      if (fields.length > 0) impulse.mark(notesOf(decodeFields(fields)));
      value = impulse.valueBy(neuron);
    } catch (cause) {
      followed.ledger.unreadable(impulse, cause);
      return;
    }
    if (this.#put(followed, value, { sender, sequence }) !== "taken") return;
    followed.took(value, impulse);
  }

  snapshotReceived(topic: string, sender: PlexusId): void {
    this.#followed.get(topic)?.told(sender);
  }

  initialSyncEnded(output: ReadyOutput): void {
    const followed = this.#followed.get(output.topic);
    if (followed !== undefined) void this.#becameReady(followed, output);
  }

  peersChanged(): void {
    // A server that was unreachable before may be reachable now.
    for (const followed of this.#followed.values()) void this.#seekStored(followed);
  }

  /** Fetches the last message that servers have stored, if no sender has sent a value. */
  async #seekStored(followed: Followed): Promise<void> {
    const { neuron } = followed;
    if (!followed.wantsStored || isReserved(neuron.name)) return;
    const lines = this.#router.channelsFor(neuron.name);
    const answers = lines.flatMap(({ talk }) => talk.stored?.(neuron.name) ?? []);
    if (answers.length === 0) return;
    for (const impulse of await Promise.all(answers)) {
      if (impulse === undefined) continue;
      try {
        followed.tookStored(impulse.valueBy(neuron), impulse);
      } catch (cause) {
        this.#failed(neuron.name, "a stored value cannot be read", cause);
      }
    }
  }

  async #becameReady(followed: Followed, output: ReadyOutput): Promise<void> {
    followed.hasHeardAll = true;
    // Once the state is ready, all messages must arrive, even from senders that keep nothing.
    await followed.inEffect;
    await this.#seekStored(followed);
    followed.becameReady(output);
  }

  #put(followed: Followed, value: unknown, id: MessageId | undefined): string {
    const { neuron } = followed;
    try {
      const key = neuron.keyOf(value);
      const result =
        this.#router.driverOf(neuron.name).talk.following(neuron.name)?.put(key, value, id) ??
        "old";
      if (result === "full") followed.ledger.dropped("queue-full", 1, fullError(neuron));
      return result;
    } catch (cause) {
      this.#failed(neuron.name, "the key of a kept value cannot be computed", cause);
      return "old";
    }
  }

  /** How many kept values of a topic have arrived. */
  keptCount(topic: string): number {
    return this.#followed.get(topic)?.keptCount ?? 0;
  }

  close(): void {
    const error = new ClosedError(`${this.#host.plexus.name} was closed`);
    for (const followed of this.#followed.values()) followed.end(error);
    this.#followed.clear();
  }

  #failed(topic: string, what: string, cause: unknown): void {
    const incident = failureIncident("reactant-failed", what, cause);
    this.#host.report({ topic, ganglion: this.#host.plexus.name, ...incident });
  }
}

function fullError({ name: topic }: Neuron): UsageError {
  return new UsageError(
    `the state of ${topic} is full (at most ${followedValuesMax} values and ${sendersMax} senders); ` +
      "the senders have to withdraw some values",
    { details: { topic, followedValuesMax, sendersMax } },
  );
}
