/** The interface through which a ganglion acts as a part of the program, such as for MQTT devices. */

import type { Wait } from "../util/waiting/wait.ts";
import type { Impulse } from "./impulse.ts";
import type { Neuron } from "./neuron.ts";
import type { Answerer, Question } from "./question.ts";
import type { State } from "./state.ts";
import type { Subscription } from "./subscription.ts";

/** Describes a value that is kept, but is no message. */
export interface Replay {
  readonly isStale: boolean;
  /** When it arrived live, by the monotonic clock. Undefined if a broker has replayed it. */
  readonly heardMs?: number | undefined;
  /** True if it only describes a device that has not reported yet. */
  readonly isUnknown?: boolean | undefined;
  /** Set if its sender has kept this very value before. Handlers recognise the value by that version. */
  readonly version?: number | undefined;
}

/** @internal The plexus is the sender of these values. */
export interface LocalSender {
  /** The id of the plexus. */
  readonly id: string;
  /** True if the plexus only watches. Its values then stay in the process. */
  isPassive(): boolean;
  /**
   * @param returns Whether the message also goes out through the ganglion itself, if that takes it.
   * @throws {CodecError | UsageError | ClosedError} as `transmit` rejects.
   */
  transmit<T>(neuron: Neuron<T>, value: T, returns?: boolean): Wait;
  /** Whether `transmit` has sent this message with `returns`. */
  hasReturned(impulse: Impulse): boolean;
  /** Subscribes to messages with an id, and passes the id of their plexus. */
  observe<T>(neuron: Neuron<T>, observer: (value: T, sender: string) => void): Subscription;
  /**
   * Keeps a value that a broker has replayed, or that is not new. It reaches states, and handlers
   * with `kept` while it is fresh. It is no message. Call it again to make a stale value fresh.
   * @throws as `transmit` does.
   */
  keepStored<T>(neuron: Neuron<T>, value: T, replay: Replay): void;
  withdraw(neuron: Neuron, key?: string): boolean;
  markStale(neuron: Neuron, key?: string): boolean;
  /** A broker has denied one message of the topic, or its heartbeats and snapshots, for lack of permission. */
  publishDenied(topic: string, what: "message" | "values"): void;
  /** Subscribes to the messages of this program and of all its transports. */
  react<T>(neuron: Neuron<T>, reactant: (value: T) => unknown): Subscription;
  state<T>(neuron: Neuron<T>): State<T>;
  /** Returns undefined if the plexus only watches, or its filters exclude the question. */
  answer<Asked, Answered>(
    question: Question<Asked, Answered>,
    handler: Answerer<Asked, Answered>,
  ): Subscription | undefined;
  /** Returns a promise while a reactant of `react` is running or has queued messages. */
  idle(): Wait;
  /** Whether `react` was called for this topic, unless its values are kept or the plexus only watches. */
  takes(topic: string): boolean;
}
