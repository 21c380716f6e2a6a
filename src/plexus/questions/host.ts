/** RequestHost: what requests and replies need from their plexus. */
import type { Requests } from "../../ganglion/requests.ts";
import type { ArrivalNotes, Impulse } from "../../impulse.ts";
import type { Neuron } from "../../neuron.ts";
import type { Receptor } from "../../receptor.ts";
import type { Subscription } from "../../subscription.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { Crossing } from "../crossing.ts";

export interface RequestHost {
  /** The id of the plexus. */
  readonly id: string;
  /** Its name, if it was given one. */
  readonly givenName: string | undefined;
  /** @throws {UsageError | ClosedError} as `transmit` does. */
  crossingOf(neuron: Neuron): Crossing;
  addReceptor(neuron: Neuron, receptor: Receptor): Subscription;
  /**
   * Encodes a value, and adds the trace of the calling code.
   * @throws {CodecError}
   */
  prepare(crossing: Crossing, neuron: Neuron, value: unknown, marks: ArrivalNotes): Impulse;
  /** Gives a message its id, and keeps it if its type is kept. @throws {UsageError} as `transmit`. */
  identify(crossing: Crossing, impulse: Impulse): void;
  /** Sends a message with an id to all its subscribers. @throws as `transmit` does. */
  transmit(crossing: Crossing, impulse: Impulse): Wait;
  /**
   * Resolves when so many peers subscribe to the neuron, as far as the transports can know that;
   * after `timeMs` at the latest.
   */
  untilSubscribed(neuron: Neuron, count: number, timeMs: number): Promise<void>;
  /** True while a transport has no peers. */
  isAlone(): boolean;
  /** The name of a transport that has lost its server; undefined if there is none. */
  disconnected(): string | undefined;
  /** Those of all ganglia that accept the topic. */
  readonly requests: (topic: string) => readonly Requests[];
}
