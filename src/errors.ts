/**
 * The error classes of plexo. `code` never changes; `details` contains the values in the message.
 */

/** The stable codes, one per class. Compare these rather than messages. */
export type PlexoErrorCode =
  | "PLEXO_USAGE"
  | "PLEXO_CODEC"
  | "PLEXO_PEER"
  | "PLEXO_TRANSPORT"
  | "PLEXO_CONSENSUS"
  | "PLEXO_CLOSED"
  | "PLEXO_ANSWER"
  | "PLEXO_NO_ANSWER";

/** The values that an error message mentions, so that you need not parse its text. */
export type ErrorDetails = Readonly<Record<string, unknown>>;

/** Options of every error. */
export interface PlexoErrorOptions {
  readonly cause?: unknown;
  readonly details?: ErrorDetails | undefined;
}

/** The base class of all plexo errors. */
export abstract class PlexoError extends Error {
  /** The name of the class, even if a minifier has shortened it. */
  abstract override readonly name: string;
  abstract readonly code: PlexoErrorCode;
  /** The values that the message mentions, such as a topic, a limit or an address. */
  readonly details: ErrorDetails;

  constructor(message: string, options: PlexoErrorOptions = {}) {
    super(message, "cause" in options ? { cause: options.cause } : undefined);
    this.details = options.details ?? {};
  }
}

/** The call is wrong. Thrown by the call, or rejects its promise. */
export class UsageError extends PlexoError {
  override readonly name: string = "UsageError";
  readonly code = "PLEXO_USAGE";
}

/**
 * A value, or its bytes, do not fit the codec. Encoding throws it; on arrival it is reported as an
 * incident.
 */
export class CodecError extends PlexoError {
  override readonly name: string = "CodecError";
  readonly code = "PLEXO_CODEC";
}

/** The peer violated the protocol. Its connection is closed, and an incident reports it. */
export class PeerError extends PlexoError {
  override readonly name: string = "PeerError";
  readonly code = "PLEXO_PEER";
}

/**
 * The system or the network refused; see `cause`. Rejects the call that was affected, otherwise an
 * incident reports it.
 */
export class TransportError extends PlexoError {
  override readonly name: string = "TransportError";
  readonly code = "PLEXO_TRANSPORT";
}

/** The nodes did not agree on an address in time. Rejects `adapt` of a multicast ganglion. */
export class ConsensusError extends PlexoError {
  override readonly name: string = "ConsensusError";
  readonly code = "PLEXO_CONSENSUS";
}

/** The ganglion is closed. */
export class ClosedError extends PlexoError {
  override readonly name: string = "ClosedError";
  readonly code = "PLEXO_CLOSED";
}

/** Options of an `AnswerError`. */
export interface AnswerErrorOptions<Data> extends PlexoErrorOptions {
  readonly data?: Data | undefined;
  /** A status code as in HTTP, such as 404. NATS clients get it as the code of the service error. */
  readonly status?: number | undefined;
}

/**
 * A handler has failed. Throw one in a handler to send `data` and `status` along with the message;
 * `Question.error` creates one whose data is type-checked. The requester gets an `AnswerError`
 * whatever was thrown.
 */
export class AnswerError<Data = unknown> extends PlexoError {
  override readonly name: string = "AnswerError";
  readonly code = "PLEXO_ANSWER";
  readonly data: Data;
  /** The status code that the handler or the NATS service gave, if any. */
  readonly status?: number | undefined;
  /** The name of what was thrown, such as `TypeError` or `AnswerError`. */
  readonly thrownName: string;

  /** @throws {UsageError} if `status` is not a whole number above 0. */
  constructor(
    message: string,
    options: AnswerErrorOptions<Data> & { readonly thrownName?: string } = {},
  ) {
    super(message, options);
    const { status } = options;
    if (status !== undefined && !(Number.isSafeInteger(status) && status > 0)) {
      throw new UsageError(`status is ${status}; give a whole number above 0, such as 404`);
    }
    // "as": without data, the type has none.
    this.data = options.data as Data;
    this.status = status;
    this.thrownName = options.thrownName ?? "AnswerError";
  }
}

/**
 * Why a request has no reply. After the first three, no handler has started:
 * - `nobody`: there is no responder.
 * - `busy`: the responder's queue is full.
 * - `unheard`: a responder is known, but the request did not reach it.
 * - `gone`: the responder crashed or closed, or the reply was lost. The handler may have run.
 * - `timed-out`: no reply came in time. The handler may have run.
 */
export type NoAnswerReason = "nobody" | "gone" | "busy" | "unheard" | "timed-out";

/** A request has no reply. */
export class NoAnswerError extends PlexoError {
  override readonly name: string = "NoAnswerError";
  readonly code = "PLEXO_NO_ANSWER";
  readonly reason: NoAnswerReason;

  constructor(reason: NoAnswerReason, message: string, options?: PlexoErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}
