/** Translates topics and patterns to NATS subjects, and back. */

import { checkTopic, type TopicPattern } from "../../core/topic.ts";
import { UsageError } from "../../util/errors.ts";

/** The default prefix of reply subjects, as in all NATS clients. */
export const inboxPrefixDefault = "_INBOX";

/** Lists the streams that capture a subject. Source: NATS JetStream API, "Streams". */
export const streamListSubject = "$JS.API.STREAM.LIST";

/**
 * Matches system subjects, which clients and servers use internally: inboxes, JetStream and so on.
 */
const systemSubjects = /^(?:\$|_INBOX(?:\.|$))/;

/** The prefix of control subjects. The subject of the topic follows it. */
const controlPrefix = "$plexo.";

/** True for the subjects that `Subjects.controlSubjectOf` returns. */
export function isControlSubject(subject: string): boolean {
  return subject.startsWith(controlPrefix);
}

/** True for service discovery subjects, which a program can work without. */
export function isDiscoverySubject(subject: string): boolean {
  return subject.startsWith("$SRV.");
}

export class Subjects {
  readonly #prefix: string;
  readonly #inbox: string;

  /**
   * @param prefix The prefix of every subject.
   * @param inboxPrefix The prefix of reply subjects.
   * @throws {UsageError} if `prefix` is not a valid topic, or is reserved for system subjects.
   */
  constructor(prefix: string | undefined, inboxPrefix: string = inboxPrefixDefault) {
    if (prefix !== undefined) checkTopic(prefix);
    if (prefix !== undefined && systemSubjects.test(prefix)) {
      throw new UsageError(
        `prefix ${JSON.stringify(prefix)} is reserved for NATS system subjects; give one that does ` +
          "not begin with $ or _INBOX",
        { details: { prefix } },
      );
    }
    this.#prefix = prefix === undefined ? "" : `${prefix}.`;
    this.#inbox = `${inboxPrefix}.`;
  }

  /** The prefix, if there is one. */
  get prefix(): string | undefined {
    return this.#prefix === "" ? undefined : this.#prefix.slice(0, -1);
  }

  /** The subject of a topic or pattern. Both already have the syntax of subjects. */
  of(target: TopicPattern): string {
    return `${this.#prefix}${target}`;
  }

  /**
   * Matches the subjects of all topics; undefined without a prefix, where it would match the whole
   * server.
   */
  get all(): string | undefined {
    return this.#prefix === "" ? undefined : `${this.#prefix}>`;
  }

  /**
   * The wildcard subject that is added to a stream to capture `subject`: its whole namespace.
   * Undefined if `subject` begins with a wildcard or is a system subject, because the stream would
   * intercept system messages.
   */
  namespaceOf(subject: string): string | undefined {
    if (this.all !== undefined) return this.all;
    if (this.#isSystemSubject(subject)) return undefined;
    const parts = subject.split(".");
    if (parts.length === 1 && subject !== ">" && subject !== "*") return subject;
    const wildcardAt = parts.findIndex((part) => part === "*" || part === ">");
    // The last two parts of a topic are type and codec.
    const count = wildcardAt < 0 ? Math.max(1, parts.length - 2) : wildcardAt;
    return count === 0 ? undefined : `${parts.slice(0, count).join(".")}.>`;
  }

  /** The topic of a subject that was subscribed to. */
  topicOf(subject: string): string {
    return subject.slice(this.#prefix.length);
  }

  /** The control subject of a topic. It contains the topic's subject, so permissions can match. */
  controlSubjectOf(target: TopicPattern): string {
    return `${controlPrefix}${this.of(target)}`;
  }

  /** The inverse of `controlSubjectOf`. */
  topicOfControl(subject: string): string {
    return this.topicOf(subject.slice(controlPrefix.length));
  }

  /** The topic of any subject; undefined if it lacks the prefix. */
  topicIn(subject: string): string | undefined {
    return subject.startsWith(this.#prefix) ? this.topicOf(subject) : undefined;
  }

  /**
   * True if `subject` is a system subject that matches `pattern` only through a leading wildcard.
   */
  isSystemMatch(pattern: TopicPattern, subject: string): boolean {
    return this.#prefix === "" && /^[*>]/.test(pattern) && this.#isSystemSubject(subject);
  }

  #isSystemSubject(subject: string): boolean {
    return systemSubjects.test(subject) || subject.startsWith(this.#inbox);
  }
}
