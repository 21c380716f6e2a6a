/**
 * plexo's error classes. Each has a stable `code`, and `details` with the values in its message.
 */
import { shareClass } from "./package-copies.ts";

/** The stable codes, one per class. Compare these rather than messages. */
export type PlexoErrorCode =
  | "PLEXO_USAGE"
  | "PLEXO_CODEC"
  | "PLEXO_PEER"
  | "PLEXO_TRANSPORT"
  | "PLEXO_CONSENSUS"
  | "PLEXO_STORE"
  | "PLEXO_CLOSED"
  | "PLEXO_PERMANENT"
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
  static {
    shareClass(this, "PlexoError");
  }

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

/** plexo was called incorrectly. The call throws this error, or rejects with it. */
export class UsageError extends PlexoError {
  static {
    shareClass(this, "UsageError");
  }

  override readonly name: string = "UsageError";
  readonly code = "PLEXO_USAGE";
}

/**
 * The codec cannot encode a value or decode a payload. An encoding failure is thrown; a decoding
 * failure is reported as an incident.
 */
export class CodecError extends PlexoError {
  static {
    shareClass(this, "CodecError");
  }

  override readonly name: string = "CodecError";
  readonly code = "PLEXO_CODEC";
}

/** A peer violated the protocol. plexo closes the connection and reports an incident. */
export class PeerError extends PlexoError {
  static {
    shareClass(this, "PeerError");
  }

  override readonly name: string = "PeerError";
  readonly code = "PLEXO_PEER";
}

/**
 * An operation failed in the operating system or the network; see `cause`. The affected call
 * rejects with this error. If there is no such call, plexo reports an incident.
 */
export class TransportError extends PlexoError {
  static {
    shareClass(this, "TransportError");
  }

  override readonly name: string = "TransportError";
  readonly code = "PLEXO_TRANSPORT";
}

/** Multicast nodes did not agree on an address in time. `adapt` rejects with this error. */
export class ConsensusError extends PlexoError {
  static {
    shareClass(this, "ConsensusError");
  }

  override readonly name: string = "ConsensusError";
  readonly code = "PLEXO_CONSENSUS";
}

/**
 * A store for durable values cannot be opened or written. The message names the file or bucket, and
 * the cause.
 */
export class StoreError extends PlexoError {
  static {
    shareClass(this, "StoreError");
  }

  override readonly name: string = "StoreError";
  readonly code = "PLEXO_STORE";
}

/** The ganglion is closed. */
export class ClosedError extends PlexoError {
  static {
    shareClass(this, "ClosedError");
  }

  override readonly name: string = "ClosedError";
  readonly code = "PLEXO_CLOSED";
}

/**
 * Throw this in the handler of a job if a retry cannot help. The job becomes a dead letter at once.
 */
export class PermanentError extends PlexoError {
  static {
    shareClass(this, "PermanentError");
  }

  override readonly name: string = "PermanentError";
  readonly code = "PLEXO_PERMANENT";
}

/** Options of an `AnswerError`. */
export interface AnswerErrorOptions<Data> extends PlexoErrorOptions {
  readonly data?: Data | undefined;
  /** An HTTP-style status code, such as 404. NATS clients receive it as the service error code. */
  readonly status?: number | undefined;
}

/**
 * A request handler failed. Throw one in a handler to send a message, `data` and `status`;
 * `Question.error` creates one with type-checked data. If the handler throws any other error, the
 * requester gets an `AnswerError` without that error's text.
 */
export class AnswerError<Data = unknown> extends PlexoError {
  static {
    shareClass(this, "AnswerError");
  }

  override readonly name: string = "AnswerError";
  readonly code = "PLEXO_ANSWER";
  readonly data: Data;
  /** The status code from the handler or the NATS service, if any. */
  readonly status?: number | undefined;
  /** The `name` of the `AnswerError` that the handler threw, or `Error` if it threw another error. */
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
    // "as": if no data is given, `Data` includes undefined.
    this.data = options.data as Data;
    this.status = status;
    this.thrownName = options.thrownName ?? "AnswerError";
  }
}

/**
 * Why a request got no reply. With the first three reasons, no handler has started:
 * - `nobody`: there is no responder.
 * - `busy`: the responder's queue is full.
 * - `unheard`: a responder is known, but the request did not reach it.
 * - `gone`: the responder crashed or closed, or the reply was lost. The handler may have run.
 * - `timed-out`: no reply came in time. The handler may have run.
 */
export type NoAnswerReason = "nobody" | "gone" | "busy" | "unheard" | "timed-out";

/** A request got no reply; `reason` says why. */
export class NoAnswerError extends PlexoError {
  static {
    shareClass(this, "NoAnswerError");
  }

  override readonly name: string = "NoAnswerError";
  readonly code = "PLEXO_NO_ANSWER";
  readonly reason: NoAnswerReason;

  constructor(reason: NoAnswerReason, message: string, options?: PlexoErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}
