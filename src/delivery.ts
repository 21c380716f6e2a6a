/** Delivery: how a message arrived from a server that stores it until it is processed. */
import { TransportError } from "./errors.ts";
import type { DropReason } from "./incident.ts";

/** How a message from a stream was delivered. */
export interface Delivery {
  /** The same for every attempt, so that a reactant can recognise what it has already done. */
  readonly messageId: string;
  /** 1 for the first attempt. Higher if a reactant failed or never finished. */
  readonly attempt: number;
  /** The message's number in the stream. */
  readonly sequence: number;
  /** When the stream stored the message, by the server's clock. NATS streams always give it. */
  readonly storedAt?: Date;
  /** For a dead letter: why its reactants failed. */
  readonly cause: string | undefined;
}

/**
 * Tracks a message until all its reactants are done. It is over when every holder has let go. A
 * reactant that finishes within its call need not hold it.
 */
export interface Receipt {
  /** True if the message goes back to the server: no further reactant begins with it. */
  readonly isRecalled: boolean;
  hold(): void;
  release(): void;
  /** A reactant failed, or there was no place for the message. */
  failed(cause: unknown): void;
}

/** For a receipt: there was no place for the message here, so the server should redeliver it. */
export function noPlaceError(reason: DropReason): TransportError {
  return new TransportError(`no place: ${reason}`);
}
