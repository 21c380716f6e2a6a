/** Incidents: typed events that report failures for which there is no caller to throw to. */

import { publishUnhandled } from "../io/unhandled-incidents.ts";
import { nearestTopic } from "../util/checks/nearest-topic.ts";
import { PlexoError } from "../util/errors.ts";
import { because } from "../util/text/failure-reason.ts";
import { onOneLine } from "../util/text/one-line.ts";
import type { Delivery } from "./delivery.ts";
import { framesOfIncident, subjectOfIncident, textOfIncident } from "./incident-text.ts";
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
  /** The sender's `AbortSignal` fired while the sender waited for room in a queue. */
  | "aborted"
  /**
   * The message was still queued when its subscription ended, its subscriber left, or the ganglion
   * closed and `lingerMs` expired.
   */
  | "closed"
  /** The topic has no subscriber. */
  | "unclaimed"
  /** A message with the same id has already arrived. */
  | "duplicate"
  /** The codec could not decode the payload. */
  | "undecodable"
  /** The received data was not a valid message. */
  | "malformed"
  /** The connection broke before the peer acknowledged the message. It may have arrived. */
  | "unconfirmed"
  /**
   * The server rejected the message, for example because the user lacks permission to publish it.
   */
  | "refused"
  /** Handlers failed on the message too often. It was moved to the dead letters of its stream. */
  | "dead-letter"
  /**
   * Lost on the way and not recoverable. On multicast, counted in packets, which may contain several
   * messages. Over MQTT, counted by the gaps in a sender's ids, and once for each cut replay.
   */
  | "lost"
  /** A pattern matched more topics than `topicsMax`, and no other topic could be evicted. */
  | "topic-limit"
  /**
   * A ganglion could not send the message, for example because it is too large for the next
   * network.
   */
  | "unsendable"
  /**
   * Not forwarded, because the message had crossed 16 transports. Local subscribers received it.
   */
  | "hop-limit"
  /**
   * The message has no id and equals one sent shortly before, so it is treated as an echo; see
   * `echoGuardMs`.
   */
  | "echo"
  /**
   * Not forwarded, because the topic loops between two networks and forwarding is paused. Local
   * subscribers received the message.
   */
  | "loop"
  /**
   * Not forwarded, because the id is too old for duplicate detection, so the message may be a
   * duplicate. Local subscribers received it.
   */
  | "late";

/** An event that reports a problem. `kind` determines which fields are always present. */
export type Incident = DropIncident | FailureIncident | OtherIncident;

/** The kind of an incident. */
export type IncidentKind = Incident["kind"];

/** The cause of an incident whose `kind` has several. docs/protocols/incidents.md explains each. */
export type IncidentCode =
  | "address-in-use"
  | "address-refused"
  | "blocks-publisher"
  | "broker-refused"
  | "busy-event-loop"
  | "cannot-connect"
  | "client-refused"
  | "device-silent"
  | "history-full"
  | "interface-down"
  | "jobs-removed"
  | "key-mismatch"
  | "long-job"
  | "loop-found"
  | "loop-suspected"
  | "mesh-full"
  | "message-too-large"
  | "missing-packets"
  | "multicast-failed"
  | "network-changed"
  | "no-route"
  | "old-version"
  | "pair-taken"
  | "passive-skipped"
  | "peer-replaced"
  | "peer-silent"
  | "peers-silent"
  | "port-probe"
  | "public-address"
  | "reactant-queue"
  | "request-denied"
  | "round-trips"
  | "route-failed"
  | "server-refused"
  | "session-lost"
  | "setting-stays"
  | "slow-handshake"
  | "stream-problem"
  | "unfinished-jobs"
  | "value-stays";

/**
 * @internal The reason in the ZMTP ERROR with which a pair refuses a second peer. It is part of the
 * protocol: peers and `plexo why` of all releases compare it.
 */
export const pairTakenReason = "this pair has a peer already, and can have only one";

/** The fields common to all incidents. */
interface IncidentBase {
  /** What happened and why, in one human-readable sentence. */
  readonly message: string;
  /** Compare this rather than `message`. Later versions may add codes. */
  readonly code?: IncidentCode;
  readonly topic?: string;
  /** The name of the ganglion; its URL if it has one. */
  readonly ganglion?: string;
  /** The address of the peer involved, such as `127.0.0.1:5580` or a path. */
  readonly remote?: string;
  /** @internal The id of that peer's plexus, by which `why` names it. */
  readonly peerNode?: string | undefined;
  /** How many messages, connections or failures the incident covers; 1 if absent. */
  readonly count?: number;
  /** Identifies the message of a stream that has failed, is slow, or has become a dead letter. */
  readonly delivery?: Delivery;
  readonly cause?: unknown;
}

/** Messages were dropped. */
export interface DropIncident extends IncidentBase {
  readonly kind: "dropped";
  /** Why they were dropped. */
  readonly reason: DropReason;
}

/** A handler (reactant), a connection, a store, or a `transmit` that was not awaited has failed. */
export interface FailureIncident extends IncidentBase {
  readonly kind: "reactant-failed" | "transmit-failed" | "connection-failed" | "store-failed";
  readonly reason?: undefined;
  /** What was thrown. */
  readonly cause: unknown;
}

/** Any incident other than a drop or a failure. */
export interface OtherIncident extends IncidentBase {
  readonly kind:
    | "connection-lost"
    | "peer-refused"
    | "disagreement"
    | "forwarding-paused"
    | "nobody-listens"
    | "loopback-only"
    | "mqtt-wildcard"
    | "name-shortened"
    | "class-not-restored"
    | "undeclared-member"
    | "schema-mismatch"
    | "schema-unchecked"
    | "commands-doubled"
    | "device-differs"
    | "device-ignored"
    | "status-request-failed"
    | "readings-doubled"
    | "readings-withheld"
    | "never-expires"
    | "option-ignored"
    | "slow-subscriber"
    | "slow-handler";
  readonly reason?: undefined;
}

/**
 * Explanations of the reasons whose names are not self-explanatory, for incidents without a cause.
 * Each text must suit one message or many.
 */
const explanations: Readonly<Partial<Record<DropReason, string>>> = {
  "timed-out": "a full queue had no room in time, or too many senders waited",
  aborted: "the sender stopped waiting for room in a queue",
  closed: "the receiver or the transport was closed first",
  unclaimed: "nobody here reacts to this topic",
  unconfirmed: "the peer did not confirm it, but may have received it",
  lost: "packets did not arrive",
  "topic-limit": "patterns matched more topics than topicsMax, and none could be evicted",
  "hop-limit": "not forwarded after too many transports",
  echo: "an equal message was sent to this network shortly before",
  loop: "not forwarded, because the topic loops between networks",
  late: "not forwarded, because its id is too old to rule out a duplicate",
};

/** Explains `unclaimed` at a publisher. */
export const noSubscriberText = "no subscriber is connected for this topic";

/** An incident about dropped messages. */
export function dropIncident(
  reason: DropReason,
  count: number,
  cause: unknown,
  why: string | undefined = explanations[reason],
): DropIncident {
  const what = count === 1 ? "a message was dropped" : `${count} messages were dropped`;
  if (cause !== undefined) {
    const message = because(`${what} as ${reason}`, cause);
    return { kind: "dropped", reason, count, message, cause, ...codeOf(cause) };
  }
  const message = why === undefined ? `${what}: ${reason}` : `${what} as ${reason}: ${why}`;
  return { kind: "dropped", reason, count, message };
}

/** How a topic differs from the one that was probably meant. */
const hints: Readonly<Record<SimilarTopic["difference"], string>> = {
  codec: "with another codec",
  composition: "which looks the same but has other characters; apply normalize() to both names",
};

/**
 * Adds a "did you mean" hint to an `unclaimed` incident. Returns any other incident unchanged.
 * @param wanted The topics that have subscribers.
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

/** Names the topic among `wanted` that was probably meant, and how it differs. */
export function lookAlikeOf(topic: string, wanted: Iterable<TopicPattern>): string | undefined {
  // `wanted` includes the topic itself if it has subscribers, but fewer than the sender waits for.
  const topics = [...wanted].filter((each) => !isPattern(each) && each !== topic);
  const similar = similarTopic(topic, topics);
  if (similar === undefined) return nearestTopic(topic, topics)?.topic;
  return `${similar.topic}, ${hints[similar.difference]}`;
}

/**
 * An incident about a topic that is being sent, or is about to be, but has no subscriber.
 * @param wanted The topics and patterns that peers subscribe to.
 * @param watcherCount The number of passive subscribers of the topic.
 * @param confinement Why a transport stays on this machine.
 */
export function nobodyListensIncident(
  topic: string,
  wanted: Iterable<TopicPattern>,
  watcherCount: number,
  confinement?: string,
): OtherIncident {
  const other = lookAlikeOf(topic, wanted);
  const but = other === undefined ? "" : `, but a subscriber reacts to ${other}`;
  const others =
    watcherCount === 0 ? "" : "; programs that only watch, such as plexo echo, do not count";
  const reach = confinement === undefined || other !== undefined ? "" : `; ${confinement}`;
  const message = `nobody reacts to ${topic} so far${but}${others}${reach}; npx plexo why looks for the reason`;
  return { kind: "nobody-listens", message };
}

/** An incident about an option that was accepted, but has no effect. */
export function ignoredOptionIncident(option: string, why: string): OtherIncident {
  return { kind: "option-ignored", message: `the option ${option} has no effect: ${why}` };
}

/** An incident about any other failure. `code` applies unless `cause` has a more exact one. */
export function failureIncident(
  kind: FailureIncident["kind"],
  what: string,
  cause: unknown,
  code?: IncidentCode,
): FailureIncident {
  // A reactant may throw anything, also the error of another transport.
  const exact = kind === "reactant-failed" ? undefined : codeOf(cause);
  return { kind, message: because(what, cause), cause, ...(code && { code }), ...exact };
}

function codeOf(error: unknown): { readonly code: IncidentCode } | undefined {
  if (!(error instanceof PlexoError)) return undefined;
  const { details, cause } = error;
  if (details["queue"] === "reactant") return { code: "reactant-queue" };
  // A ZMTP ERROR has no spaces.
  if (details["reason"] === pairTakenReason.replaceAll(" ", "_")) return { code: "pair-taken" };
  if (details["retryMs"] !== undefined) return { code: "cannot-connect" };
  // "as": reading a member of any value is safe here.
  const isTaken = (cause as { readonly code?: unknown } | undefined)?.code === "EADDRINUSE";
  return isTaken ? { code: "address-in-use" } : undefined;
}

/** Called with each incident. Errors it throws are ignored. */
export type IncidentListener = (incident: Incident) => void;

/**
 * Reports an incident that has no listener, on the diagnostics channel or as a process warning.
 * Repeated warnings are rate-limited.
 */
export function reportUnhandled(incident: Incident): void {
  publishUnhandled(incident, () => ({
    kind: incident.kind,
    code: incident.code,
    subject: subjectOfIncident(incident),
    text: onOneLine(textOfIncident(incident)),
    detail: framesOfIncident(incident).join("\n"),
  }));
}
