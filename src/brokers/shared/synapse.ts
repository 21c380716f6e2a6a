/** The per-topic state of a NATS or MQTT ganglion, with the backlog of received messages. */

import type { DropReason } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SynapseOwner } from "../../core/synapse.ts";
import { WireSynapse } from "../../ganglion/transport.ts";
import { topicHashOf } from "../../protocol/nats-headers.ts";
import { ClosedError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ArrivalBacklog } from "./arrival-backlog.ts";
import type { Arrival } from "./marks.ts";
import type { TopicRoute } from "./minimal-subscriptions.ts";

const backlogCountMax = 1_000;

/** What a synapse needs from its ganglion. */
export interface BrokeredSynapseOwner<Wire> extends SynapseOwner {
  /**
   * Maximum number of bytes that wait for a reactant; undefined with a stream, where the server
   * sends only what the consumer pulls.
   */
  readonly backlogBytesMax: number | undefined;
  deliver(synapse: BrokeredSynapse<Wire>, arrival: Arrival): Wait;
}

/** @typeParam Wire What only one transport keeps for a topic. */
export class BrokeredSynapse<Wire> extends WireSynapse implements TopicRoute {
  /** The topic's name at the broker: a NATS subject, or an MQTT topic name. */
  readonly subject: string;
  readonly wire: Wire;
  readonly topicHash: number;
  /** Caches which of several subscriptions to accept messages from. Valid for `viaVersion`. */
  via: unknown;
  viaVersion = -1;
  readonly #ganglion: BrokeredSynapseOwner<Wire>;
  #backlog: ArrivalBacklog | undefined;

  constructor(
    topic: string,
    neuron: Neuron | undefined,
    ganglion: BrokeredSynapseOwner<Wire>,
    subject: string,
    wire: Wire,
  ) {
    super(topic, neuron, ganglion);
    this.subject = subject;
    this.wire = wire;
    this.topicHash = topicHashOf(topic);
    this.#ganglion = ganglion;
  }

  override get isIdle(): boolean {
    return super.isIdle && (this.#backlog?.depth ?? 0) === 0;
  }

  /** Messages that wait for a slow reactant. Created with the first message. */
  get backlog(): ArrivalBacklog {
    this.#backlog ??= this.#makeBacklog();
    return this.#backlog;
  }

  #makeBacklog(): ArrivalBacklog {
    const { backlogBytesMax: max } = this.#ganglion;
    return new ArrivalBacklog({
      deliver: (arrival) => this.#deliver(arrival),
      overflowed: (arrival) => this.#lost([arrival], "queue-full"),
      ...(max === undefined
        ? { limit: Number.POSITIVE_INFINITY }
        : { limit: backlogCountMax, bytes: { max, countOf: ({ bytes }) => bytes.length } }),
    });
  }

  /** Waits for the backlog to empty, at most until `lingerOver`. Drops and counts the rest. */
  async close(lingerOver: Promise<void>): Promise<void> {
    if (this.#backlog === undefined) return;
    await Promise.race([this.#backlog.empty(), lingerOver]);
    this.#lost(this.#backlog.close(), "closed");
  }

  #deliver(arrival: Arrival): Wait {
    const receipt = arrival.notes?.receipt;
    if (receipt?.isRecalled === true) {
      this.#lost([arrival], "closed");
      return undefined;
    }
    const wait = this.#ganglion.deliver(this, arrival);
    if (receipt === undefined) return wait;
    if (wait === undefined) receipt.release();
    else void wait.then(() => receipt.release());
    return arrival.confirmed ?? wait;
  }

  /** Counts lost messages. Messages from a stream are not lost: the server redelivers them. */
  #lost(arrivals: readonly Arrival[], reason: DropReason): void {
    let count = 0;
    for (const { notes } of arrivals) {
      if (notes?.delivery === undefined) count += 1;
      notes?.receipt?.failed(new ClosedError("there is no room for it here"));
      notes?.receipt?.release();
    }
    if (count > 0) this.dropped(reason, count);
  }
}
