/** Subscribes to kept topics, and maintains a replica of each from snapshots and live messages. */

import { Impulse } from "../../core/impulse.ts";
import { type Label, originOfText, textOfOrigin } from "../../core/impulse-id.ts";
import { type FailureIncident, failureIncident } from "../../core/incident.ts";
import { metadataOf } from "../../core/metadata-fields.ts";
import type { Neuron } from "../../core/neuron.ts";
import { Receptor } from "../../core/receptor.ts";
import type { StateSource } from "../../core/state.ts";
import type { Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import { decodeFields, type MessageFields } from "../../protocol/compact/fields.ts";
import type { KeptValue, PlexusId, ReceivedValue } from "../../protocol/kept/control-messages.ts";
import type { ReadyOutput } from "../../protocol/kept/kept-protocol.ts";
import type { MessageId, TopicSubscriber } from "../../protocol/kept/topic-subscriber.ts";
import { ClosedError } from "../../util/errors.ts";
import { isReserved } from "../control/reserved-topics.ts";
import type { ControlHandler, ControlRouter } from "../control/router.ts";
import type { PlexusHost } from "../host.ts";
import { inEffectMsMax, waitAtMost } from "../wait-at-most.ts";
import { reportOtherSchema } from "./other-schema.ts";
import { Replica, type ValueListener } from "./replica.ts";
import { serverStoresOf } from "./server-stores.ts";
import { type PendingValue, SnapshotReplay } from "./snapshot-replay.ts";
import { durableIdOf } from "./store.ts";

/** A message that arrived while this code was loading. */
export interface EarlyMessage {
  readonly value: unknown;
  readonly impulse: Impulse;
}

/** What only a snapshot says about a value. */
type ValueHistory = Pick<ReceivedValue, "ageMs" | "markedAgoMs"> &
  Pick<MessageFields, "durableId" | "isStored">;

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
    if (known !== undefined) reportOtherSchema(this.#host, known.neuron, neuron);
    if (known !== undefined) return known;
    const { name: topic } = neuron;
    const replica = new Replica(neuron, this.#host.synapseOf(neuron), {
      covers: (id) => this.#subscriberOf(topic)?.covers(id) ?? false,
      failed: (key, cause) => {
        const which = key === "" ? "" : ` with the key ${JSON.stringify(key)}`;
        const what = `a server's stored value${which} cannot be read`;
        this.#reportFailure(topic, what, cause, "store-failed");
      },
      unused: () => {
        subscription?.unsubscribe();
        this.#replicas.delete(topic);
        this.#router.unsubscribe(topic);
        replica.end(new ClosedError("the state was closed before it was ready"));
      },
    });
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
  #messageReceived(replica: Replica, value: unknown, impulse: Impulse): void {
    const { neuron } = replica;
    const { name: topic } = neuron;
    const { label } = impulse;
    const id = label && { sender: this.#senderOf(label), sequence: label.sequence };
    if (this.#isHistory(topic, impulse, id) && replica.stored.takeReplayed(impulse)) return;
    this.#router.driverOf(topic).act((protocol, nowMs) => {
      const isNew = !id || protocol.handleMessage(topic, id, nowMs);
      if (isNew) this.#put(replica, detached(neuron, value, impulse), impulse, id);
    });
  }

  /**
   * Whether a stream delivers a message whose value may have been withdrawn since. A live sender
   * corrects that itself; otherwise only the server knows which values are current.
   */
  #isHistory(
    topic: string,
    { isReplayed, isBacklog }: Impulse,
    id: MessageId | undefined,
  ): boolean {
    if (!isReplayed && !isBacklog) return false;
    const isCovered = id !== undefined && this.#subscriberOf(topic)?.covers(id) === true;
    return !isCovered && serverStoresOf(this.#host, topic).length > 0;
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
  valueReceived(topic: string, sender: PlexusId, received: ReceivedValue): void {
    const replica = this.#replicas.get(topic);
    if (replica === undefined) return;
    const { neuron } = replica;
    const { sequence, payload, ageMs, markedAgoMs } = received;
    if (sender !== this.#lastSender.text)
      this.#lastSender = { ...originOfText(sender), text: sender };
    const { originHigh, originLow } = this.#lastSender;
    const label = { originHigh, originLow, sequence, hops: 0 };
    // A copy, because a reactant may get it later.
    const impulse = Impulse.ofBytes(neuron, new Uint8Array(payload), undefined, label);
    let value: unknown;
    let fields: MessageFields | undefined;
    try {
      if (received.fields.length > 0) {
        fields = decodeFields(received.fields);
        impulse.mark(metadataOf(fields));
      }
      value = impulse.valueBy(neuron);
    } catch (cause) {
      replica.recorder.unreadable(impulse, cause);
      return;
    }
    const history = {
      ageMs,
      markedAgoMs,
      durableId: fields?.durableId,
      isStored: fields?.isStored,
    };
    const isNews = this.#put(replica, value, impulse, { sender, sequence }, history);
    if (isNews) replica.valueReceived(value, impulse);
  }

  snapshotReceived(topic: string, sender: PlexusId, values: readonly KeptValue[]): void {
    const replica = this.#replicas.get(topic);
    if (replica === undefined) return;
    replica.stored.snapshotReceived(sender);
    const nowMs = systemClock.nowMs();
    for (const { sequence, ageMs = 0 } of values) {
      const key = replica.view.backdate(sender, sequence, nowMs - ageMs);
      if (key !== undefined) replica.expiry.added(key);
    }
  }

  initialSyncEnded(output: ReadyOutput): void {
    const replica = this.#replicas.get(output.topic);
    if (replica !== undefined) void this.#becameReady(replica, output);
  }

  peersChanged(): void {
    // A server that was unreachable before may be reachable now.
    for (const replica of this.#replicas.values()) void this.#readServers(replica);
  }

  /** Reads the servers only after the senders have replied, because their values take precedence. */
  async #readServers({ neuron, isSynced, stored }: Replica): Promise<void> {
    if (!isSynced || isReserved(neuron.name)) return;
    const carriers = this.#router.channelsFor(neuron.name).map(({ control }) => control);
    await stored.read(serverStoresOf(this.#host, neuron.name), carriers);
  }

  async #becameReady(replica: Replica, output: ReadyOutput): Promise<void> {
    replica.isSynced = true;
    // Once the state is ready, all messages must arrive, even from senders that keep nothing.
    await replica.inEffect;
    await this.#readServers(replica);
    replica.becameReady(output);
  }

  /** @returns True if the replica has taken the value, and did not have it before a restart. */
  #put(
    replica: Replica,
    value: unknown,
    impulse: Impulse,
    id: MessageId | undefined,
    { ageMs = 0, markedAgoMs, durableId, isStored }: ValueHistory = {},
  ): boolean {
    const { neuron } = replica;
    let key: string;
    try {
      key = neuron.keyOfReceived(value, impulse.key);
    } catch (cause) {
      this.#reportFailure(neuron.name, "the key of a kept value cannot be computed", cause);
      return false;
    }
    const isRepeat =
      durableId !== undefined &&
      replica.view.all(key).some(({ details, sender, sequence }) => {
        return (details?.durableId ?? durableIdOf(sender, sequence)) === durableId;
      });
    const staleAfterMs = neuron.staleAfterMs ?? (impulse.staleAfterMs || undefined);
    const keptAtMs = staleAfterMs && systemClock.nowMs() - ageMs;
    const details = {
      sentAtMs: impulse.sentAtMs,
      keptAtMs,
      staleAfterMs,
      markedAgoMs,
      durableId,
      isStored,
    };
    const result = this.#subscriberOf(neuron.name)?.put(key, value, id, details);
    if (result === "full") replica.droppedAsFull();
    if (result === "taken" && staleAfterMs !== undefined) replica.expiry.added(key);
    return result === "taken" && !isRepeat;
  }

  #subscriberOf(topic: string): TopicSubscriber<unknown> | undefined {
    return this.#router.driverOf(topic).protocol.subscriberOf(topic);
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

  #reportFailure(
    topic: string,
    what: string,
    cause: unknown,
    kind: FailureIncident["kind"] = "reactant-failed",
  ): void {
    const incident = failureIncident(kind, what, cause);
    this.#host.report({ topic, ganglion: this.#host.plexus.name, ...incident });
  }
}

/** Returns a value that its local sender cannot modify any more: what other programs receive. */
function detached(neuron: Neuron, value: unknown, impulse: Impulse): unknown {
  if (!impulse.holdsSentValue) return value;
  try {
    return Impulse.ofBytes(neuron, new Uint8Array(impulse.bytes)).valueBy(neuron);
  } catch {
    // A codec need not be able to decode its own output, for example if its schema transforms.
    return value;
  }
}
