/** The per-topic state of a NATS ganglion: the subject and the backlog of received messages. */

import type { DropReason } from "../../core/incident.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SynapseOwner } from "../../core/synapse.ts";
import { topicHashOf } from "../../protocol/nats-headers.ts";
import { ClosedError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { TopicRoute } from "../brokered/minimal-subscriptions.ts";
import { WireSynapse } from "../transport.ts";
import { Backlog } from "../wire/backlog.ts";
import type { NatsArrival } from "./arrival.ts";
import { headOf } from "./short-message-writer.ts";

/** What a synapse needs from its ganglion. */
export interface NatsSynapseOwner extends SynapseOwner {
  /**
   * Maximum number of bytes that wait for a reactant; undefined with a stream, where the server
   * sends only what the consumer pulls.
   */
  readonly backlogBytesMax: number | undefined;
  deliver(synapse: NatsSynapse, arrival: NatsArrival): Wait;
}

export class NatsSynapse extends WireSynapse implements TopicRoute {
  readonly subject: string;
  /** See `headOf`. */
  readonly head: Uint8Array;
  readonly topicHash: number;
  /** Caches which of several subscriptions to accept messages from. Valid for `viaVersion`. */
  via: unknown;
  viaVersion = -1;
  readonly #ganglion: NatsSynapseOwner;
  #backlog: Backlog<NatsArrival> | undefined;

  constructor(
    topic: string,
    neuron: Neuron | undefined,
    ganglion: NatsSynapseOwner,
    subject: string,
  ) {
    super(topic, neuron, ganglion);
    this.subject = subject;
    this.head = headOf(subject);
    this.topicHash = topicHashOf(topic);
    this.#ganglion = ganglion;
  }

  override get isIdle(): boolean {
    return super.isIdle && (this.#backlog?.depth ?? 0) === 0;
  }

  /** Messages that wait for a slow reactant. Created with the first message. */
  get backlog(): Backlog<NatsArrival> {
    this.#backlog ??= this.#makeBacklog();
    return this.#backlog;
  }

  #makeBacklog(): Backlog<NatsArrival> {
    const { backlogBytesMax: max } = this.#ganglion;
    return new Backlog<NatsArrival>({
      deliver: (arrival) => this.#deliver(arrival),
      overflowed: (arrival) => this.#lost([arrival], "queue-full"),
      ...(max === undefined
        ? { limit: Number.POSITIVE_INFINITY }
        : { bytes: { max, countOf: ({ bytes }) => bytes.length } }),
    });
  }

  /** Waits for the backlog to empty, at most until `lingerOver`. Drops and counts the rest. */
  async close(lingerOver: Promise<void>): Promise<void> {
    if (this.#backlog === undefined) return;
    await Promise.race([this.#backlog.empty(), lingerOver]);
    this.#lost(this.#backlog.close(), "closed");
  }

  #deliver(arrival: NatsArrival): Wait {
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
  #lost(arrivals: readonly NatsArrival[], reason: DropReason): void {
    let count = 0;
    for (const { notes } of arrivals) {
      if (notes?.receipt === undefined) count += 1;
      notes?.receipt?.failed(new ClosedError("there is no room for it here"));
      notes?.receipt?.release();
    }
    if (count > 0) this.dropped(reason, count);
  }
}
