/** Delivery details and acknowledgement of messages from a persistent stream, such as JetStream. */
import { TransportError } from "../util/errors.ts";
import { because } from "../util/text/failure-reason.ts";
import type { DropReason } from "./incident.ts";

/** How a message from a stream was delivered. */
export interface Delivery {
  /**
   * The same for every attempt, so that a handler can detect a message it has already processed.
   */
  readonly messageId: string;
  /** 1 for the first attempt. Higher if a reactant failed, or its program crashed. */
  readonly attempt: number;
  /** The message's sequence number in the stream. */
  readonly sequence: number;
  /** When the stream stored the message, by the server's clock. Always set by NATS streams. */
  readonly storedAt?: Date;
  /** For a dead letter: why its reactants failed. */
  readonly cause: string | undefined;
  /** For a dead letter: the service that has given up on the job. */
  readonly service?: string | undefined;
}

/**
 * Tracks a message until all its reactants have finished, so that the transport can acknowledge it.
 * The receipt counts references: it settles when every `hold` has been released. A reactant that
 * finishes synchronously needs no `hold`.
 */
export interface Receipt {
  /** True if the message is being returned to the server. No further reactant may start on it. */
  readonly isRecalled: boolean;
  /** @internal True if another program may get the next attempt. */
  readonly isShared?: boolean;
  /** @internal Set if overlapping subscriptions each get their own copy of the message. */
  readonly pairing?: Pairing | undefined;
  /** @internal Set by a plexus that passes the message to another network, and has no subscriber. */
  isOnlyForwarded?: boolean;
  /** @param concurrency How many messages the holder can process at once, if it has a limit. */
  hold(concurrency?: number): void;
  release(): void;
  /**
   * @internal Like `hold`, for a holder that releases many messages at once, and takes no slot.
   * @param onDue Called when the transport cannot wait much longer.
   * @returns When the stream stored the message, with fractions. Undefined if nothing is held, because
   *   the message would not be delivered again after a crash.
   */
  defer?(onDue: () => void): number | undefined;
  /**
   * Records that a reactant failed, or that a queue had no room for the message.
   * @param isPermanent True if another attempt cannot succeed. A `PermanentError` says so too.
   */
  failed(cause: unknown, isPermanent?: boolean): void;
}

/** Which subscribers get one of several copies of a job. */
export interface Pairing {
  /** The topic or pattern whose copy this is. */
  readonly target: string;
  /** True for the copy that is forwarded, and that subscribers without a copy of their own get. */
  readonly isMain: boolean;
  /** True if the copy is no duplicate, even if its id has been seen. */
  readonly mayRepeatId: boolean;
  /** @param pattern The subscriber's; undefined if it has subscribed to the topic. */
  isFor(pattern: string | undefined): boolean;
}

/**
 * The kinds of subscribers, as bits. Where several programs share the messages of a topic, each kind
 * gets its own copy of a message.
 */
export const roles = {
  /** Gets this program's share of the messages, including those that the program has sent. */
  handler: 1,
  /** Gets every message, in each program. */
  state: 2,
  /** Gets the share of the messages of other programs, and all of this program at once. */
  observer: 4,
} as const;

export type Role = (typeof roles)[keyof typeof roles];

/** The roles for which a copy of a shared message is meant. */
export const audiences: Readonly<Record<"sent" | "returned" | "share" | "broadcast", number>> = {
  /** A message of this program, before the server has given it to one of the programs. */
  sent: roles.state | roles.observer,
  /** The same message, if the server gives it to this program. */
  returned: roles.handler,
  /** A message of another program, which the server has given only to this one. */
  share: roles.handler | roles.observer,
  /** The copy that each program gets for its states. */
  broadcast: roles.state,
};

/** The error of a `transmit` that has waited for a stream in vain. */
export function unconfirmedError(what: string, topic: string, cause?: unknown): TransportError {
  const message = cause === undefined ? what : because(what, cause);
  return new TransportError(message, { cause, details: { topic, isConfirmed: false } });
}

export function isUnconfirmed(cause: unknown): cause is TransportError {
  return cause instanceof TransportError && cause.details["isConfirmed"] === false;
}

/** Identifies a job in an incident's message. */
export function describeDelivery({ messageId, attempt }: Delivery): string {
  return `message ${messageId}, attempt ${attempt}`;
}

/**
 * The cause to give a receipt when a queue has no room, so that the server redelivers the message.
 */
export function noRoomError(reason: DropReason): TransportError {
  return new TransportError(`no place: ${reason}`);
}
