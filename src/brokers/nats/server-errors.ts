/**
 * Classifies NATS server errors: whether a retry helps, who can fix the error, and how.
 *
 * Source: nats-server 2.9 to 2.15, `server/errors.json`, and the places where the server returns
 * these errors. An error is transient if the same request may succeed without a change to this
 * program, the stream or the server's configuration. The status alone does not show that.
 */
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { NatsLibrary } from "./load-library.ts";

export interface ErrorClassification {
  /** Whether the same request may succeed later. */
  readonly isTransient: boolean;
  /** Who can fix it: the author of this program, or the operator of the server. */
  readonly fault: "program" | "server";
  /** The remedy, for the end of an error message. Undefined if only the server's text can help. */
  readonly remedy: string | undefined;
}

/** An error as it appears in the server's replies. No field is guaranteed. */
export interface ServerError {
  /** As in HTTP. */
  readonly code?: unknown;
  /** An error code from `errors.json`. */
  readonly err_code?: unknown;
  readonly description?: unknown;
}

/** Source: `JSStreamNotFoundErr` and `JSConsumerNotFoundErr`. */
export const streamNotFound = 10_059;
export const consumerNotFound = 10_014;

/** Source: `JSStreamWrongLastSequenceErrF` and `JSStreamMaxBytesRequired`. */
export const wrongLastSequence = 10_071;
export const bytesMaxRequired = 10_113;

/** Source: `JSConsumerMaxPendingAckExcessErrF`. */
export const ackPendingExceeded = 10_121;

/** Source: `JSStreamReplicasNotSupportedErr`. */
export const notClustered = 10_074;

/** Source: `JSMaximumConsumersLimitErr`. */
export const consumerLimitReached = 10_026;

const storeFailed = 10_077;
/** The account, the server or the cluster has no room for a stream, a consumer or a message. */
const limitCodes: ReadonlySet<unknown> = new Set([10_002, 10_005, 10_023, 10_026, 10_028, 10_047]);
/** Transient statuses below 500: the resource may be created later, or the server was too slow. */
const transientStatuses: ReadonlySet<number> = new Set([404, 408, 409, 429]);

const startJetStream =
  "start the server with -js, and allow JetStream to the account; if another server has the stream, " +
  "name its domain";
const moreStorage = "give the server or the account more storage, or lower the stream's limit";
const shareService =
  "let the programs that share its messages use one service, and remove the consumer of a replaced subscription";
const moreConsumers =
  "raise max_consumers of the account or the stream. If neither sets it, nats-server 2.15 allows 1,000: " +
  'add "jetstream { limits { default_max_consumers: -1 } }" to the configuration of each server, and restart it';
const smallerMessage = "send it in parts, or raise the limit of the stream";

const missingJetStream = transient("server", startJetStream);
const forbidden = permanent("server", "allow it in the user's permissions");
const misused = permanent("program");
const unknown = transient("server");

/** Errors whose status is misleading, and errors with a remedy. */
const known: ReadonlyMap<unknown, ErrorClassification> = new Map([
  // Transient: the state of the cluster, the account or other clients can change by itself.
  [10_002, transient("server", moreStorage)],
  [10_005, transient("server", "start the servers that are missing, or ask for fewer replicas")],
  [10_013, transient("server")],
  [10_023, transient("server", moreStorage)],
  [consumerLimitReached, transient("server", moreConsumers)],
  [10_028, transient("server", moreStorage)],
  [10_039, missingJetStream],
  [10_047, transient("server", moreStorage)],
  [10_058, transient("server")],
  [10_076, missingJetStream],
  [10_099, transient("program", shareService)],
  [10_100, transient("program", shareService)],
  [10_104, transient("server")],
  [10_105, transient("server")],
  [10_124, transient("server")],
  [10_148, transient("server")],
  [10_149, transient("server")],
  [10_202, transient("server")],
  [10_226, transient("server")],
  // Permanent: these last until the program or the configuration is changed.
  [10_027, permanent("server", "remove a stream, or raise the account's limit (max_streams)")],
  [10_052, permanent("program")],
  [10_054, permanent("program", smallerMessage)],
  [10_065, permanent("program", "use that stream, which has the topic already, or set a prefix")],
  [notClustered, permanent("program", "leave out replicas, or run the server in a cluster")],
  [10_097, permanent("program", "use a shorter topic")],
  [10_109, permanent("server", "use another stream")],
  [bytesMaxRequired, permanent("program", "set bytesMax, which this account demands")],
  [
    10_120,
    permanent("server", "give the account a limit for this number of replicas, or set replicas"),
  ],
  [ackPendingExceeded, permanent("program", "set a smaller inFlightMax")],
  [10_122, permanent("program", "set a smaller bytesMax")],
]);

/** Classifies an error in a reply from the server. */
export function classifyReply({
  code,
  err_code: errorCode,
  description,
}: ServerError): ErrorClassification {
  // All store errors share one code. This message is too long for any file-based stream; the other
  // store errors are transient.
  if (errorCode === storeFailed && description === "message too large") {
    return permanent("program", smallerMessage);
  }
  const classification = known.get(errorCode);
  if (classification !== undefined) return classification;
  const isTransient = typeof code !== "number" || code >= 500 || transientStatuses.has(code);
  return isTransient ? unknown : misused;
}

/**
 * Classifies what a request has thrown: a client library error, or a plexo error that wraps one.
 */
export function classifyError(cause: unknown): ErrorClassification {
  return findClassification(cause) ?? (cause instanceof UsageError ? misused : unknown);
}

/** Undefined if the error did not come from a server. */
function findClassification(cause: unknown): ErrorClassification | undefined {
  // Check by shape, not by class, because the library may be loaded twice.
  const {
    name,
    operation,
    status,
    code,
    cause: inner,
  } = (cause ?? {}) as Readonly<
    Record<"name" | "operation" | "status" | "code" | "cause", unknown>
  >;
  if (typeof operation === "string") return forbidden;
  if (typeof status === "number") {
    return classifyReply({ code: status, err_code: code, description: reasonOf(cause) });
  }
  // `NoResponders` is the cause of `JetStreamNotEnabled`, which is missing if the two client
  // libraries differ in version.
  if (name === "JetStreamNotEnabled" || name === "NoResponders") return missingJetStream;
  return inner === undefined ? undefined : findClassification(inner);
}

/**
 * Whether the server rejects this user, so that a retry does not help. An authentication timeout of
 * a busy server has the same error class, but does not count.
 */
export function isAuthRejection(cause: unknown, library: NatsLibrary): boolean {
  const isAboutUser =
    cause instanceof library.AuthorizationError ||
    cause instanceof library.UserAuthenticationExpiredError;
  return isAboutUser && !/authentication timeout/i.test(cause.message);
}

/** Whether the server has replied with this error code from `errors.json`. */
export function isServerError(cause: unknown, errorCode: number): boolean {
  return (cause as { readonly code?: unknown } | null | undefined)?.code === errorCode;
}

/** Whether an error is transient, but lasts until there is more room. */
export function isLimitReached({ err_code: errorCode, description }: ServerError): boolean {
  if (errorCode !== storeFailed) return limitCodes.has(errorCode);
  return typeof description === "string" && description.startsWith("maximum ");
}

/** Builds an error message from what failed, its cause, and the remedy. */
export function explain(what: string, cause: unknown): string {
  const { remedy } = classifyError(cause);
  const reason = `${what}: ${reasonOf(cause)}`;
  return remedy === undefined ? reason : `${reason}; ${remedy}`;
}

function transient(fault: ErrorClassification["fault"], remedy?: string): ErrorClassification {
  return { isTransient: true, fault, remedy };
}

function permanent(fault: ErrorClassification["fault"], remedy?: string): ErrorClassification {
  return { isTransient: false, fault, remedy };
}
