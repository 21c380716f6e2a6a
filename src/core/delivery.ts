/** Delivery details and acknowledgement of messages from a persistent stream, such as JetStream. */
import { TransportError } from "../util/errors.ts";
import type { DropReason } from "./incident.ts";

/** How a message from a stream was delivered. */
export interface Delivery {
  /**
   * The same for every attempt, so that a handler can detect a message it has already processed.
   */
  readonly messageId: string;
  /** 1 for the first attempt. Higher if a reactant failed or never finished. */
  readonly attempt: number;
  /** The message's sequence number in the stream. */
  readonly sequence: number;
  /** When the stream stored the message, by the server's clock. Always set by NATS streams. */
  readonly storedAt?: Date;
  /** For a dead letter: why its reactants failed. */
  readonly cause: string | undefined;
}

/**
 * Tracks a message until all its reactants have finished, so that the transport can acknowledge it.
 * The receipt counts references: it settles when every `hold` has been released. A reactant that
 * finishes synchronously needs no `hold`.
 */
export interface Receipt {
  /** True if the message is being returned to the server. No further reactant may start on it. */
  readonly isRecalled: boolean;
  hold(): void;
  release(): void;
  /** Records that a reactant failed, or that a queue had no room for the message. */
  failed(cause: unknown): void;
}

/**
 * The cause to give a receipt when a queue has no room, so that the server redelivers the message.
 */
export function noRoomError(reason: DropReason): TransportError {
  return new TransportError(`no place: ${reason}`);
}
