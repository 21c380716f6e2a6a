/** Incidents: typed events for failures that have no caller to throw at. */

import { nearestTopic } from "./checks/nearest-topic.ts";
import { PlexoError } from "./errors.ts";
import { publishUnheard } from "./io/diagnostics.ts";
import { because } from "./text/cause.ts";
import { placeOfIncident, subjectOfIncident, textOfIncident } from "./text/incident-text.ts";
import { onOneLine } from "./text/one-line.ts";
import { isPattern, type SimilarTopic, similarTopic, type TopicPattern } from "./topic.ts";

/** Why a message was dropped. `Stats.dropped` has a counter for each reason. */
export type DropReason =
  /** A queue was full, and its policy is `drop-newest`, `drop-oldest` or `error`. */
  | "queue-full"
  /**
   * A queue with policy `block` was full, and the sender waited too long or too many senders were
   * waiting.
   */
  | "timed-out"
  /** The sender's `AbortSignal` fired while it waited for a place in a queue. */
  | "aborted"
  /**
   * It was still queued when its subscription ended, its subscriber left, or the ganglion had
   * closed and `lingerMs` was over.
   */
  | "closed"
  /** Nobody reacts to its topic. */
  | "unclaimed"
  /** Its id was seen before. */
  | "duplicate"
  /** The codec could not decode it. */
  | "undecodable"
  /** What arrived was not a message. */
  | "malformed"
  /** The connection broke before the peer confirmed it. It may have arrived. */
  | "unconfirmed"
  /** The server did not accept it, for example because this user may not send it. */
  | "refused"
  /** Its reactants failed too often. It is in the dead letters of its stream. */
  | "dead-letter"
  /**
   * Lost beyond repair on a multicast network. Counted in packets, which may contain several
   * messages.
   */
  | "lost"
  /** A pattern brought more topics than `topicsMax`, and none of the others could be forgotten. */
  | "topic-limit"
  /** A ganglion could not take it, for example because it is too long for the next network. */
  | "unsendable"
  /** Not forwarded: it had crossed 16 transports. Local reactants got it. */
  | "hop-limit"
  /**
   * It has no id and equals a message sent shortly before, so it is taken for its echo; see
   * `echoGuardMs`.
   */
  | "echo"
  /**
   * Not forwarded: its topic circles between two networks, so forwarding pauses. Local reactants
   * got it.
   */
  | "loop"
  /**
   * Not forwarded: its id is older than those remembered, so it may be a copy. Local reactants got
   * it.
   */
  | "late";

/** Reports something that went wrong. Its `kind` tells which fields are always there. */
export type Incident = DropIncident | FailureIncident | OtherIncident;

/** The kind of an incident. */
export type IncidentKind = Incident["kind"];

/** The cause of an incident, where its `kind` and `reason` leave that open. */
export type IncidentCode =
  /** The full queue is that of a reactant, not that of a connection. */
  | "reactant-queue"
  /** No connection was established. The ganglion tries again. */
  | "cannot-connect"
  /** Another program has the port or the path. */
  | "address-in-use"
  /** A pair refused a connection because it has a peer. */
  | "pair-taken"
  /** A client connected and disconnected without sending anything, as a health check does. */
  | "port-probe";

/**
 * @internal The reason in the ZMTP ERROR with which a pair refuses a second peer. It is part of the
 * protocol: peers and `plexo why` of all releases compare it.
 */
export const pairTakenReason = "this pair has a peer already, and can have only one";

/** What every incident may have. */
interface IncidentBase {
  /** What happened and why, in one sentence for humans. */
  readonly message: string;
  /** Compare this rather than `message`. Later versions may add codes. */
  readonly code?: IncidentCode;
  readonly topic?: string;
  /** The name of the ganglion; its URL if it has one. */
  readonly ganglion?: string;
  /** The address of the peer involved, such as `127.0.0.1:5580` or a path. */
  readonly remote?: string;
  /** How many messages, connections or failures it reports; 1 if absent. */
  readonly count?: number;
  readonly cause?: unknown;
}

/** Messages were dropped. */
export interface DropIncident extends IncidentBase {
  readonly kind: "dropped";
  /** Why they were dropped. */
  readonly reason: DropReason;
}

/** Something failed: a reactant, a `transmit` that nobody awaited, or a connection. */
export interface FailureIncident extends IncidentBase {
  readonly kind: "reactant-failed" | "transmit-failed" | "connection-failed";
  readonly reason?: undefined;
  /** What was thrown. */
  readonly cause: unknown;
}

/** Anything else. */
export interface OtherIncident extends IncidentBase {
  readonly kind:
    | "connection-lost"
    | "peer-refused"
    | "disagreement"
    | "forwarding-paused"
    | "nobody-listens"
    | "loopback-only"
    | "name-shortened";
  readonly reason?: undefined;
}

/**
 * Explains the reasons that are not clear by their names, for incidents without a cause. The texts fit
 * one message or many, and senders as well as receivers.
 */
const explanations: Readonly<Partial<Record<DropReason, string>>> = {
  "timed-out": "a full queue had no room in time, or too many senders waited",
  aborted: "the sender stopped waiting for a place in a queue",
  closed: "the receiver or the transport was closed first",
  unclaimed: "nobody here reacts to this topic",
  unconfirmed: "the peer did not confirm it, but may have received it",
  lost: "packets did not arrive",
  "topic-limit": "patterns have brought more topics than topicsMax, and none could be forgotten",
  "hop-limit": "not forwarded after too many transports",
  echo: "an equal message was sent to this network shortly before",
  loop: "not forwarded, because the topic circles between networks",
  late: "not forwarded, because with an old id it may be a copy",
};

/** An incident about dropped messages. */
export function dropIncident(reason: DropReason, count: number, cause: unknown): DropIncident {
  const what = count === 1 ? "a message was dropped" : `${count} messages were dropped`;
  if (cause !== undefined) {
    const message = because(`${what} as ${reason}`, cause);
    return { kind: "dropped", reason, count, message, cause, ...codeOf(cause) };
  }
  const why = explanations[reason];
  const message = why === undefined ? `${what}: ${reason}` : `${what} as ${reason}: ${why}`;
  return { kind: "dropped", reason, count, message };
}

/** How a topic differs from the one that was probably meant. */
const hints: Readonly<Record<SimilarTopic["difference"], string>> = {
  codec: "with another codec",
  composition: "which looks the same but has other characters; apply normalize() to both names",
};

/**
 * Adds the topic that is probably meant to an incident about one that nobody asks for. Returns any other
 * incident as it is.
 * @param wanted The topics that somebody asks for.
 */
export function withSimilarTopic(incident: Incident, wanted: () => Iterable<string>): Incident {
  const { reason, topic, message } = incident;
  if (reason !== "unclaimed" || topic === undefined) return incident;
  const similar = similarTopic(topic, wanted());
  if (similar === undefined) return incident;
  return {
    ...incident,
    message: `${message}, but for ${similar.topic}, ${hints[similar.difference]}`,
  };
}

/**
 * An incident about a topic to which nobody reacts, although somebody sends it or is about to.
 * @param wanted What others react to.
 * @param watcherCount How many only watch it.
 */
export function nobodyListensIncident(
  topic: string,
  wanted: Iterable<TopicPattern>,
  watcherCount: number,
): OtherIncident {
  // The topic itself is among them if it has receivers, but fewer than awaited.
  const topics = [...wanted].filter((each) => !isPattern(each) && each !== topic);
  const similar = similarTopic(topic, topics);
  const other = similar?.topic ?? nearestTopic(topic, topics)?.topic;
  const hint = similar === undefined ? "" : `, ${hints[similar.difference]}`;
  const but = other === undefined ? "" : `, but somebody reacts to ${other}${hint}`;
  const others =
    watcherCount === 0 ? "" : "; programs that only watch, such as plexo echo, do not count";
  const message = `nobody reacts to ${topic} so far${but}${others}; npx plexo why looks for the reason`;
  return { kind: "nobody-listens", message };
}

/** An incident about any other failure, with its `cause`. */
export function failureIncident(
  kind: FailureIncident["kind"],
  what: string,
  cause: unknown,
): FailureIncident {
  // A reactant may throw anything, also the error of another transport.
  const code = kind === "reactant-failed" ? undefined : codeOf(cause);
  return { kind, message: because(what, cause), cause, ...code };
}

function codeOf(error: unknown): { readonly code: IncidentCode } | undefined {
  if (!(error instanceof PlexoError)) return undefined;
  const { details, cause } = error;
  if (details["queue"] === "reactant") return { code: "reactant-queue" };
  // A ZMTP ERROR has no spaces.
  if (details["reason"] === pairTakenReason.replaceAll(" ", "_")) return { code: "pair-taken" };
  if (details["retryMs"] !== undefined) return { code: "cannot-connect" };
  // "as": any value may be asked for a member.
  const isTaken = (cause as { readonly code?: unknown } | undefined)?.code === "EADDRINUSE";
  return isTaken ? { code: "address-in-use" } : undefined;
}

/** Called with each incident. Errors it throws are ignored. */
export type IncidentListener = (incident: Incident) => void;

/**
 * Reports an incident that nobody listens to: on the diagnostics channel, or as a process warning, which
 * is rate-limited if it repeats an earlier one.
 */
export function reportUnheard(incident: Incident): void {
  publishUnheard(incident, () => ({
    kind: incident.kind,
    subject: subjectOfIncident(incident),
    text: onOneLine(textOfIncident(incident)),
    detail: placeOfIncident(incident).join("\n"),
  }));
}
