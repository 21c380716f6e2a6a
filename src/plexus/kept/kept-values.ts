/** Subscribes to kept topics, and maintains a replica of each from snapshots and live messages. */

import { ClosedError, UsageError } from "../../errors.ts";
import { metadataOf } from "../../impulse/metadata-fields.ts";
import { Impulse } from "../../impulse.ts";
import { type Label, originOfText, textOfOrigin } from "../../impulse-id.ts";
import { failureIncident } from "../../incident.ts";
import type { Neuron } from "../../neuron.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import type { KeptValue, PlexusId } from "../../protocol/kept/control-messages.ts";
import type { ReadyOutput } from "../../protocol/kept/kept-protocol.ts";
import { type MessageId, sendersMax } from "../../protocol/kept/topic-subscriber.ts";
import { Receptor } from "../../receptor.ts";
import type { StateSource } from "../../state.ts";
import type { Subscription } from "../../subscription.ts";
import { isReserved } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import type { PlexusHost } from "../host.ts";
import { inEffectMsMax, waitAtMost } from "../wait-at-most.ts";
import { Replica, replicaValuesMax, type ValueListener } from "./replica.ts";
import { type PendingValue, SnapshotReplay } from "./snapshot-replay.ts";

/** A message that arrived while this code was loading. */
export interface EarlyMessage {
  readonly value: unknown;
  readonly impulse: Impulse;
}

export class KeptValues implements ControlHandler {
  readonly #host: PlexusHost;
  readonly #router: ControlRouter;
  readonly #replicas = new Map<string, Replica>();
  #lastSender = { originHigh: 0, originLow: 0, text: "" };

  constructor(host: PlexusHost, router: ControlRouter) {
    this.#host = host;
    this.#router = router;
  }

  /**
   * Creates the source for a state of the neuron.
   * @param early Messages that arrived while this code was loading.
   */
  sourceOf<T>(neuron: Neuron<T>, early: Iterable<EarlyMessage> = []): StateSource<T> {
    const replica = this.#obtainReplica(neuron);
    for (const { value, impulse } of early) {
      // The replica already has the values that this plexus still keeps.
      const isOwn = impulse.label && this.#senderOf(impulse.label) === this.#host.origin.text;
      if (isOwn !== true) this.#messageReceived(replica, value, impulse);
    }
    return replica.sourceFor<T>();
  }

  /** Replays the kept values of a neuron to a receptor, in addition to its live messages. */
  replay(neuron: Neuron, receptor: Receptor, { ended }: Subscription): void {
    const replica = this.#obtainReplica(neuron);
    const listener: ValueListener = (value, impulse) => replay.add(value, impulse);
    const isKept = (waiting: PendingValue): boolean => replica.isKept(listener, waiting);
    const replay = new SnapshotReplay(replica.neuron, receptor, replica.recorder, isKept);
    replica.add(listener);
    replica.replayAll(listener);
    void ended.then(() => replica.remove(listener));
  }

  #obtainReplica(neuron: Neuron): Replica {
    const known = this.#replicas.get(neuron.name);
    if (known !== undefined) return known;
    const { name: topic } = neuron;
    const replica = new Replica(
      neuron,
      this.#host.origin.text,
      this.#host.synapseOf(neuron),
      () => {
        subscription?.unsubscribe();
        this.#replicas.delete(topic);
        this.#router.unsubscribe(topic);
        replica.end(new ClosedError("the state was closed before it was ready"));
      },
    );
    // Subscribe before requesting the snapshot, to miss no update.
    const receive = (value: unknown, impulse: Impulse): void =>
      this.#messageReceived(replica, value, impulse);
    const subscription = !isReserved(topic)
      ? this.#host.addReceptor(neuron, new Receptor(neuron, receive, {}))
      : undefined;
    if (subscription !== undefined) {
      replica.inEffect = waitAtMost(inEffectMsMax, subscription.ready);
    }
    this.#replicas.set(topic, replica);
    this.#router.subscribe(topic, replica.view);
    return replica;
  }

  /** Whether a replica records the messages of a topic. */
  hasReplica(topic: string): boolean {
    return this.#replicas.has(topic);
  }

  /** A live message has arrived. */
  #messageReceived(replica: Replica, value: unknown, { label }: Impulse): void {
    const { name: topic } = replica.neuron;
    const id = label && { sender: this.#senderOf(label), sequence: label.sequence };
    this.#router.driverOf(topic).act((protocol, nowMs) => {
      const isNew = !id || protocol.handleMessage(topic, id, nowMs);
      if (isNew) this.#put(replica, value, id);
    });
  }

  /** Caches the last sender, because nearly all messages have the same sender as the one before. */
  #senderOf(label: Label): PlexusId {
    const { originHigh, originLow } = label;
    const isSame =
      originLow === this.#lastSender.originLow && originHigh === this.#lastSender.originHigh;
    if (!isSame) this.#lastSender = { originHigh, originLow, text: textOfOrigin(label) };
    return this.#lastSender.text;
  }

  /** Decodes a value from a snapshot, and adds it to the replica. */
  valueReceived(topic: string, sender: PlexusId, { sequence, payload, fields }: KeptValue): void {
    const replica = this.#replicas.get(topic);
    if (replica === undefined) return;
    const { neuron } = replica;
    const label = { ...originOfText(sender), sequence, hops: 0 };
    // A copy, because a reactant may get it later.
    const impulse = Impulse.ofBytes(neuron, payload.slice(), undefined, label);
    let value: unknown;
    try {
      if (fields.length > 0) impulse.mark(metadataOf(decodeFields(fields)));
      value = impulse.valueBy(neuron);
    } catch (cause) {
      replica.recorder.unreadable(impulse, cause);
      return;
    }
    if (this.#put(replica, value, { sender, sequence }) !== "taken") return;
    replica.valueReceived(value, impulse);
  }

  snapshotReceived(topic: string, sender: PlexusId): void {
    this.#replicas.get(topic)?.snapshotReceived(sender);
  }

  initialSyncEnded(output: ReadyOutput): void {
    const replica = this.#replicas.get(output.topic);
    if (replica !== undefined) void this.#becameReady(replica, output);
  }

  peersChanged(): void {
    // A server that was unreachable before may be reachable now.
    for (const replica of this.#replicas.values()) void this.#fetchStored(replica);
  }

  /** Fetches the last message that servers have stored, if no sender has sent a value. */
  async #fetchStored(replica: Replica): Promise<void> {
    const { neuron } = replica;
    if (!replica.wantsStored || isReserved(neuron.name)) return;
    const channels = this.#router.channelsFor(neuron.name);
    const fetches = channels.flatMap(({ control }) => control.stored?.(neuron.name) ?? []);
    if (fetches.length === 0) return;
    for (const impulse of await Promise.all(fetches)) {
      if (impulse === undefined) continue;
      try {
        replica.storedReceived(impulse.valueBy(neuron), impulse);
      } catch (cause) {
        this.#reportFailure(neuron.name, "a stored value cannot be read", cause);
      }
    }
  }

  async #becameReady(replica: Replica, output: ReadyOutput): Promise<void> {
    replica.isSynced = true;
    // Once the state is ready, all messages must arrive, even from senders that keep nothing.
    await replica.inEffect;
    await this.#fetchStored(replica);
    replica.becameReady(output);
  }

  #put(replica: Replica, value: unknown, id: MessageId | undefined): string {
    const { neuron } = replica;
    try {
      const key = neuron.keyOf(value);
      const result =
        this.#router
          .driverOf(neuron.name)
          .protocol.subscriberOf(neuron.name)
          ?.put(key, value, id) ?? "old";
      if (result === "full") replica.recorder.dropped("queue-full", 1, fullError(neuron));
      return result;
    } catch (cause) {
      this.#reportFailure(neuron.name, "the key of a kept value cannot be computed", cause);
      return "old";
    }
  }

  /** How many kept values of a topic have arrived. */
  keptCount(topic: string): number {
    return this.#replicas.get(topic)?.keptCount ?? 0;
  }

  close(): void {
    const error = new ClosedError(`${this.#host.plexus.name} was closed`);
    for (const replica of this.#replicas.values()) replica.end(error);
    this.#replicas.clear();
  }

  #reportFailure(topic: string, what: string, cause: unknown): void {
    const incident = failureIncident("reactant-failed", what, cause);
    this.#host.report({ topic, ganglion: this.#host.plexus.name, ...incident });
  }
}

function fullError({ name: topic }: Neuron): UsageError {
  return new UsageError(
    `the state of ${topic} is full (at most ${replicaValuesMax} values and ${sendersMax} senders); ` +
      "the senders have to withdraw some values",
    { details: { topic, followedValuesMax: replicaValuesMax, sendersMax } },
  );
}
