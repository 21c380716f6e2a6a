/** The interface through which the kept-value protocol sends control messages. */
import type { Channel, Route } from "./channel.ts";
import type { KeptMessage, PlexusId } from "./control-messages.ts";

export interface ControlSink {
  /** The id of the plexus. */
  readonly id: PlexusId;
  /** The human-readable name that goes with the values of a topic, if any. */
  nameFor(topic: string): string | undefined;
  /** See `KeptProtocolOptions.isPreparing`. */
  isPreparing?(topic: string, keys: readonly string[] | undefined): boolean;
  readonly channels: readonly Channel[];
  /** Returns the number for the next flooded message. */
  nextNumber(): number;
  send(route: Route, message: KeptMessage): void;
  /** Sends a sequence of messages. Each is created when the previous one has been sent. */
  sendSequence(route: Route, messages: Iterator<KeptMessage>, topic: string): void;
}
