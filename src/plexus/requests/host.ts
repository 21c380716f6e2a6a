/** The operations on a plexus that requesters and responders share. */

import { confinementOf } from "../../core/ganglion.ts";
import type { HandlerHook } from "../../core/handler-hook.ts";
import { type ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import type { Requests } from "../../core/native-requests.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Receptor } from "../../core/receptor.ts";
import type { Subscription } from "../../core/subscription.ts";
import { systemClock } from "../../io/clock.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { AttachedGanglion } from "../attached-ganglion.ts";
import type { PlexusHost } from "../host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import { addSchemaIfDue } from "../schemas/schemas-ahead.ts";
import { isOfferPending } from "./pending-offers.ts";

export class RequestHost {
  /** The id of the plexus. */
  readonly id: string;
  /** The `name` option, if the program gave one. */
  readonly givenName: string | undefined;
  readonly aroundHandler: HandlerHook | undefined;
  readonly #host: PlexusHost;

  constructor(host: PlexusHost) {
    this.id = host.origin.text;
    this.givenName = host.givenName;
    this.aroundHandler = host.aroundHandler;
    this.#host = host;
  }

  /** The id of the outermost plexus around this one, or of this one. */
  get rootId(): string {
    return this.#host.outermost().origin.text;
  }

  /** See `Talk.home`. */
  get home(): string | undefined {
    return this.#ganglia.find(({ control }) => control?.home?.())?.control?.home?.();
  }

  /** @throws {UsageError | ClosedError} as `transmit` does. */
  synapseOf(neuron: Neuron): PlexusSynapse {
    return this.#host.synapseOf(neuron);
  }

  addReceptor(neuron: Neuron, receptor: Receptor): Subscription {
    return this.#host.addReceptor(neuron, receptor);
  }

  /**
   * Encodes a value, and adds the trace context of the calling code.
   * @throws {CodecError}
   */
  prepare(synapse: PlexusSynapse, neuron: Neuron, value: unknown, marks: ArrivalMetadata): Impulse {
    const impulse = Impulse.ofValue(neuron, value);
    synapse.encode(impulse);
    this.#host.stampCall(impulse, marks);
    return impulse;
  }

  /** Gives a message its id, and keeps it if its type is kept. @throws {UsageError} as `transmit`. */
  identify(synapse: PlexusSynapse, impulse: Impulse): void {
    if (synapse.kept !== undefined) this.#host.keep(synapse, impulse);
    impulse.label ??= this.#host.origin.label(synapse.sequence++);
    addSchemaIfDue(this.#host, synapse, impulse);
  }

  /** Sends a message with an id to all its subscribers. @throws as `transmit` does. */
  transmit(synapse: PlexusSynapse, impulse: Impulse): Wait {
    return this.#host.transmit(synapse, impulse);
  }

  /**
   * Resolves when `receivers` peers subscribe to the neuron, as far as the transports can know that,
   * or after `timeMs`.
   */
  async untilSubscribed(neuron: Neuron, receivers: number, timeMs: number): Promise<void> {
    // Not `AbortSignal.timeout`, which a hidden tab delays.
    const aborter = new AbortController();
    const timer = systemClock.startTimer(timeMs, () => aborter.abort());
    timer.unref();
    const { plexus } = this.#host.outermost();
    // NATS cannot count receivers. After any other failure, the request ends by its timeout.
    await plexus.ready(neuron, { receivers, signal: aborter.signal }).catch(() => {});
    timer.cancel();
  }

  /** True while a transport has no peers but passive ones, and may get some that take requests of this type. */
  isAlone(topic: string): boolean {
    return this.#ganglia.some(
      ({ ganglion, control }) =>
        ganglion.external &&
        (control?.hasOnlyWatchers ?? control?.peers?.size === 0) &&
        !control?.refusalOf?.(topic),
    );
  }

  /** True if a transport has a peer that gets no call marks, such as pyplexo. */
  hasStrangers(): boolean {
    return this.#ganglia.some(({ control }) => [...(control?.strangers ?? [])].length > 0);
  }

  /** True while the offer of a plexus that is nested with this one is on its way. */
  awaitsOffer(topic: string): boolean {
    return isOfferPending(this.#host, topic);
  }

  /** The name of a transport that has lost its server; undefined if there is none. */
  disconnected(): string | undefined {
    return this.#ganglia.find(
      ({ control }) => control?.peers === undefined && control?.calls?.reaches("") === false,
    )?.ganglion.name;
  }

  /** Why a transport stays on this machine; undefined if none does. */
  confinement(): string | undefined {
    return confinementOf(this.#ganglia.map(({ ganglion }) => ganglion));
  }

  /** Why a request cannot pass the server of a client transport; undefined if there is no reason. */
  obstacleTo(topic: string): string | undefined {
    const reasons = this.#ganglia.map(
      ({ control }) => control?.refusalOf?.(topic)?.message ?? control?.whyDisconnected?.(),
    );
    return reasons.find((reason) => reason !== undefined);
  }

  /** The native request/reply support of all ganglia that accept the topic. */
  readonly requests = (topic: string): readonly Requests[] =>
    this.#ganglia.flatMap(({ ganglion, requests }) =>
      requests !== undefined && ganglion.capable(topic) ? requests : [],
    );

  /** A nested plexus reaches its peers through the ganglia of the outermost one. */
  get #ganglia(): readonly AttachedGanglion[] {
    return this.#host.outermost().ganglia();
  }
}
