/** The interface through which the kept-value protocol sends control messages. */
import type { Line, Way } from "./line.ts";
import type { KeptMessage, PlexusId } from "./message.ts";

export interface ControlSink {
  /** The id of the plexus. */
  readonly id: PlexusId;
  readonly channels: readonly Line[];
  /** Returns the number for the next flooded message. */
  nextNumber(): number;
  send(route: Way, message: KeptMessage): void;
  /** Sends a sequence of messages. Each is created when the previous one has been sent. */
  sendSequence(route: Way, messages: Iterator<KeptMessage>, topic: string): void;
}
