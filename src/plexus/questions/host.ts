/** The operations on a plexus that requesters and responders share. */
import type { Requests } from "../../ganglion/requests.ts";
import { type ArrivalNotes, Impulse } from "../../impulse.ts";
import { timerMsMax } from "../../io/clock.ts";
import type { Neuron } from "../../neuron.ts";
import type { Receptor } from "../../receptor.ts";
import type { Subscription } from "../../subscription.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { Crossing } from "../crossing.ts";
import type { PlexusHost } from "../host.ts";
import type { Joint } from "../joint.ts";

export class RequestHost {
  /** The id of the plexus. */
  readonly id: string;
  /** The `name` option, if the program gave one. */
  readonly givenName: string | undefined;
  readonly #host: PlexusHost;

  constructor(host: PlexusHost) {
    this.id = host.origin.text;
    this.givenName = host.givenName;
    this.#host = host;
  }

  /** @throws {UsageError | ClosedError} as `transmit` does. */
  crossingOf(neuron: Neuron): Crossing {
    return this.#host.crossingOf(neuron);
  }

  addReceptor(neuron: Neuron, receptor: Receptor): Subscription {
    return this.#host.addReceptor(neuron, receptor);
  }

  /**
   * Encodes a value, and adds the trace context of the calling code.
   * @throws {CodecError}
   */
  prepare(crossing: Crossing, neuron: Neuron, value: unknown, marks: ArrivalNotes): Impulse {
    const impulse = Impulse.ofValue(neuron, value);
    crossing.encode(impulse);
    this.#host.stampCall(impulse, marks);
    return impulse;
  }

  /** Gives a message its id, and keeps it if its type is kept. @throws {UsageError} as `transmit`. */
  identify(crossing: Crossing, impulse: Impulse): void {
    if (crossing.kept !== undefined) this.#host.keep(crossing, impulse);
    impulse.label ??= this.#host.origin.label(crossing.sequence++);
  }

  /** Sends a message with an id to all its subscribers. @throws as `transmit` does. */
  transmit(crossing: Crossing, impulse: Impulse): Wait {
    return this.#host.transmit(crossing, impulse);
  }

  /**
   * Resolves when `receivers` peers subscribe to the neuron, as far as the transports can know that,
   * or after `timeMs`.
   */
  async untilSubscribed(neuron: Neuron, receivers: number, timeMs: number): Promise<void> {
    const signal = AbortSignal.timeout(Math.min(timerMsMax, Math.ceil(Math.max(0, timeMs))));
    const { plexus } = this.#host.outermost();
    // NATS cannot count receivers. After any other failure, the request ends by its timeout.
    await plexus.ready(neuron, { receivers, signal }).catch(() => {});
  }

  /** True while a transport has no peers. */
  isAlone(): boolean {
    return this.#joints.some(({ ganglion, talk }) => ganglion.external && talk?.peers?.size === 0);
  }

  /** The name of a transport that has lost its server; undefined if there is none. */
  disconnected(): string | undefined {
    return this.#joints.find(
      ({ talk }) => talk?.peers === undefined && talk?.calls?.reaches("") === false,
    )?.ganglion.name;
  }

  /** The native request/reply support of all ganglia that accept the topic. */
  readonly requests = (topic: string): readonly Requests[] =>
    this.#joints.flatMap(({ ganglion, requests }) =>
      requests !== undefined && ganglion.capable(topic) ? requests : [],
    );

  /** A nested plexus reaches its peers through the ganglia of the outermost one. */
  get #joints(): readonly Joint[] {
    return this.#host.outermost().joints();
  }
}
