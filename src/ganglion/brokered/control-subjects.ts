/**
 * The control subjects of a topic on a broker, without the transport's prefix.
 *
 * | subject | who listens |
 * | --- | --- |
 * | `TOPIC` | all; the common subject |
 * | `TOPIC.$senders` | senders |
 * | `TOPIC.$subscribers` | subscribers |
 * | `TOPIC.PEER` | one program |
 * | `TOPIC.$values.$subscribers`, `TOPIC.$values.PEER` | subscribers with `protectedState` |
 */

export const toSenders = "$senders";
export const toSubscribers = "$subscribers";

const valuesPart = "$values";
const broadcastEnd = /(?:\.\$values)?\.\$(?:senders|subscribers)$/;
const unicastEnd = /(?:\.\$values)?\.[0-9a-f]{16}$/;

/** @param to A peer, `toSenders` or `toSubscribers`; undefined for the common subject. */
export function subjectOf(topic: string, to: string | undefined): string {
  return to === undefined ? topic : `${topic}.${to}`;
}

/** The subject on which only those who may publish the topic can publish. */
export function protectedSubjectOf(topic: string, to: string = toSubscribers): string {
  return `${topic}.${valuesPart}.${to}`;
}

export function topicOfSubject(subject: string, isUnicast: boolean): string {
  return subject.replace(isUnicast ? unicastEnd : broadcastEnd, "");
}

/** The subject as a permission names it: with a wildcard in place of the addressee. */
export function permissionFor(subject: string): string {
  return subject.replace(/\.(?:[0-9a-f]{16}|\$senders|\$subscribers)$/, ".*");
}

/** The topic of a result of `permissionFor`. */
export function topicOfPermission(permission: string): string {
  return permission.replace(/(?:\.\$values)?\.\*$/, "");
}

/** True for plexo's own topics, which every program publishes. */
export function isOwnTopic(topic: string): boolean {
  return topic.startsWith("$plexo.");
}
