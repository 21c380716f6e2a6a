/**
 * The control subjects of a topic on a broker, without the transport's prefix.
 *
 * | subject | who publishes | who listens |
 * | --- | --- | --- |
 * | `TOPIC.$senders` | readers | senders |
 * | `TOPIC.PEER` | all | one program |
 * | `TOPIC.$values.$subscribers`, `TOPIC.$values.PEER` | only those who may publish the topic | readers |
 * | `TOPIC`, the common subject | nobody | senders, to report a reader that cannot get their values |
 *
 * Every program publishes plexo's own topics, so those have no level `$values`. Their senders' broadcasts
 * use the common subject.
 *
 * The offers also have subjects for copies of their broadcasts; see `offer-subjects.ts`.
 *
 * There, a requester also counts as a requester of each topic on which it publishes plain messages,
 * because responders must ignore those.
 *
 * A plexus that neither sends a topic nor bridges ignores its `follow` messages.
 */
import { topicHashOf, topicHashTextOf } from "../../protocol/nats-headers.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";

export type Side = "requesters" | "responders";

export const toSenders = "$senders";
export const toSubscribers = "$subscribers";

const valuesPart = "$values";
/** Permissions allow only one level below the topic of the offers. */
const copyStart = `${answersTopic}.$to-`;
const broadcastEnd = /(?:\.\$values)?\.\$(?:senders|subscribers)$/;
const unicastEnd = /(?:\.\$values)?\.[0-9a-f]{16}$/;

/** @param to A peer, `toSenders` or `toSubscribers`. */
export function subjectOf(topic: string, to: string): string {
  return `${topic}.${to}`;
}

/** The subject on which a reader receives from those who may publish the topic. */
export function valuesSubjectOf(topic: string, to: string): string {
  return isOwnTopic(topic) ? `${topic}.${to}` : `${topic}.${valuesPart}.${to}`;
}

/** The subject of the requesters or responders of a topic. A collision of hashes only adds deliveries. */
export function typeSubjectOf(topic: string, side: Side): string {
  return `${copyStart}${side}-${topicHashTextOf(topicHashOf(topic))}`;
}

/** Where the listeners of a subject of the offers receive what concerns them all. */
export function relaySubjectOf(subject: string): string {
  const listeners = subject === answersTopic ? "all" : subject.slice(`${answersTopic}.$`.length);
  return `${copyStart}${listeners}`;
}

/** True for the results of `typeSubjectOf` and `relaySubjectOf`. */
export function isCopySubject(subject: string): boolean {
  return subject.startsWith(copyStart);
}

export function topicOfSubject(subject: string, isUnicast: boolean): string {
  return subject.replace(isUnicast ? unicastEnd : broadcastEnd, "");
}

/** The subject as a permission names it: with a wildcard in place of the addressee. */
export function permissionFor(subject: string): string {
  if (isCopySubject(subject)) return `${answersTopic}.*`;
  return subject.replace(/\.(?:[0-9a-f]{16}|\$senders|\$subscribers|\$to-\w+)$/, ".*");
}

/** The topic of a result of `permissionFor`. */
export function topicOfPermission(permission: string): string {
  return permission.replace(/(?:\.\$values)?\.\*$/, "");
}

/** True for plexo's own topics, which every program publishes. */
export function isOwnTopic(topic: string): boolean {
  return topic.startsWith("$plexo.");
}
