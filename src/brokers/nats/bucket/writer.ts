/**
 * Sends values and delete markers to a bucket, and repeats each until the server replies.
 *
 * Every change has a message id. If a copy from a broken connection arrives after a later change,
 * the bucket drops it as a duplicate.
 */

import { type Label, textOfOrigin } from "../../../core/impulse-id.ts";
import type { ServerEntry, Stamp } from "../../../core/server-store.ts";
import { Alarm } from "../../../io/alarm.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { entryNameLengthMax, siteSuffix, tokenOf } from "../../../protocol/nats-bucket.ts";
import { topicHashOf } from "../../../protocol/nats-headers.ts";
import { ClosedError, PeerError, StoreError } from "../../../util/errors.ts";
import { type Marks } from "../../shared/marks.ts";
import { HeaderWriter, publishOptionsOf, type ReceivedMessage } from "../headers.ts";
import { isConflict, parsePublishAck } from "../stream/publish-ack.ts";
import { type Bucket, isRefusal, type OpenBucket, refusalMs, retryDelays } from "./bucket.ts";
import { Confirmations } from "./confirmations.ts";
import {
  deleteMarkerLine,
  entryOf,
  impulseOf,
  recordLinesOf,
  type StoredMessage,
  withdrawalLinesOf,
} from "./entry.ts";
import { type Change, PendingChanges } from "./pending-changes.ts";

/** The next content of an entry. */
export interface Content {
  readonly payload: Uint8Array;
  readonly label: Label | undefined;
  /** Returns the optional headers of a value. Undefined for a delete marker. */
  readonly marks: (() => Marks | undefined) | undefined;
  readonly stamp?: Stamp | undefined;
}

interface TopicContent extends Content {
  readonly topic: TopicState;
}

interface TopicState {
  readonly name: string;
  /** Names the entries in an error. */
  readonly subject: string;
  readonly entryPrefix: string;
  readonly hash: number;
  /** Set while the server does not permit writing the topic's entries. */
  denial: { readonly error: StoreError; readonly untilMs: number } | undefined;
}

export interface WriterOptions {
  /** Limits the bytes of pending changes. */
  readonly bytesMax: number;
  readonly timeoutMs: number;
}

const changesMax = 100_000;
/** A `sendTimeoutMs` of 0 means "never wait for room", but a confirmation always takes time. */
export const timeoutMsMin = 1_000;
/** The changes in flight are sent again if the oldest of them has no reply for this long. */
const replyMsMax = 3_000;

export class BucketWriter {
  readonly #bucket: Bucket;
  readonly #options: WriterOptions;
  readonly #markerStored: (topic: string) => void;
  readonly #inbox: string;
  /** Unique to this writer. */
  readonly #id: string;
  readonly #changes: PendingChanges<TopicContent>;
  readonly #puts: Confirmations<Change<TopicContent>>;
  /** Without a timeout: only `flush` and `close` wait for a deletion, and they have their own. */
  readonly #deletions: Confirmations<Change<TopicContent>>;
  /** One for each kept type that this program sends, and one for the schemas of each type. */
  readonly #topics = new Map<string, TopicState>();
  readonly #headers = new HeaderWriter();
  readonly #backOff = new BackOff(retryDelays);
  readonly #retry = new Alarm(systemClock, () => this.#resume());
  readonly #replyCheck = new Alarm(systemClock, () => this.#checkReplies());
  /** The oldest change in flight at the last check; undefined if no check is due. */
  #awaited: Change<TopicContent> | undefined;
  #open: OpenBucket | undefined;
  /** The call of `Bucket.open` whose result is awaited. */
  #opening: Promise<OpenBucket> | undefined;
  #attemptCount = 0;
  #isPaused = false;
  #isScheduled = false;
  #isClosed = false;

  /** @param markerStored Called when the bucket has stored a delete marker. */
  constructor(bucket: Bucket, options: WriterOptions, markerStored: (topic: string) => void) {
    this.#bucket = bucket;
    this.#options = options;
    this.#markerStored = markerStored;
    this.#inbox = bucket.makeInbox();
    this.#id = this.#inbox.slice(this.#inbox.lastIndexOf(".") + 1);
    this.#changes = new PendingChanges({ countMax: changesMax, bytesMax: options.bytesMax });
    const timeoutMs = Math.max(options.timeoutMs, timeoutMsMin);
    const timedOut = (): StoreError => {
      const what = `has not confirmed a change within ${timeoutMs} ms; plexo keeps trying`;
      return this.#failure("timeout", what);
    };
    this.#puts = new Confirmations(timeoutMs, timedOut);
    this.#deletions = new Confirmations(Number.POSITIVE_INFINITY, timedOut);
    // The connection decides whether the process stays alive.
    this.#retry.unref();
    this.#replyCheck.unref();
    bucket.link.subscribe({
      subject: `${this.#inbox}.*`,
      queue: undefined,
      callback: (error, message) => {
        if (error === null) this.#handleReply(message);
      },
    });
  }

  get isEmpty(): boolean {
    return this.#changes.size === 0;
  }

  /** See `ServerStore`. */
  write(topicName: string, key: string, content: Content): Promise<void> {
    return this.#write(this.#topicOf(topicName, false), key, content);
  }

  writeSchema(topicName: string, id: string, payload: Uint8Array): Promise<void> {
    const content = { payload, label: undefined, marks: () => undefined };
    return this.#write(this.#topicOf(topicName, true), id, content);
  }

  #write(topic: TopicState, key: string, content: Content): Promise<void> {
    if (this.#isClosed) return rejected(this.#failure("closed", "is closed"));
    const { denial, name: topicName } = topic;
    if (denial && systemClock.nowMs() < denial.untilMs) return rejected(denial.error);
    const entryName = `${topic.entryPrefix}${tokenOf(key)}`;
    if (entryName.length > entryNameLengthMax) {
      const what =
        `cannot store a key of ${topicName}: encoded and with its topic, it has ` +
        `${entryName.length} characters, and the limit is ${entryNameLengthMax}; use shorter keys`;
      return rejected(this.#failure(`key ${topicName}`, what, undefined, topicName));
    }
    const suffix = content.stamp?.writer || content.stamp?.isForSite ? siteSuffix : "";
    const change = this.#changes.add(entryName + suffix, { ...content, topic });
    if (change === undefined) {
      const what =
        `is too slow or offline, so a change of ${topicName} is not stored: at most ` +
        `${changesMax} changes and ${this.#options.bytesMax} bytes (queueBytesMax) wait for it`;
      return rejected(this.#failure("full", what, undefined, topicName));
    }
    this.#schedule();
    return (content.marks === undefined ? this.#deletions : this.#puts).wait(change);
  }

  #topicOf(name: string, isForSchemas: boolean): TopicState {
    const slot = isForSchemas ? `${name} schemas` : name;
    const known = this.#topics.get(slot);
    if (known !== undefined) return known;
    const bucket = this.#bucket;
    const entryPrefix = isForSchemas ? bucket.schemaPrefixOf(name) : bucket.entryPrefixOf(name);
    const subject = isForSchemas ? `the schema of ${name}` : name;
    const topic = { name, subject, entryPrefix, hash: topicHashOf(name), denial: undefined };
    this.#topics.set(slot, topic);
    return topic;
  }

  /** Creates and reports an error. */
  #failure(kind: string, what: string, cause?: unknown, topic?: string): StoreError {
    const error = this.#bucket.errorOf(what, cause, topic);
    this.#bucket.report(kind, error, topic);
    return error;
  }

  /** Call it when the connection is lost or usable. */
  connectionChanged(): void {
    for (const topic of this.#topics.values()) topic.denial = undefined;
    this.#rewind();
    this.#resume();
  }

  #rewind(): void {
    this.#open = undefined;
    this.#opening = undefined;
    this.#awaited = undefined;
    this.#replyCheck.set(undefined);
    this.#changes.rewind();
  }

  /** Checks the bucket after a delay, and then sends the changes in flight again. */
  #pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#rewind();
    this.#bucket.doubt();
    this.#retry.set(systemClock.nowMs() + this.#backOff.next());
  }

  #resume(): void {
    this.#isPaused = false;
    this.#retry.set(undefined);
    this.#schedule();
  }

  /** Handles the changes and replies of one tick together. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#sendPending();
      this.#changes.notifyFlushed();
      if (!this.isEmpty) return;
      this.#bucket.ended("timeout");
      this.#bucket.ended("full");
    });
  }

  #sendPending(): void {
    if (this.isEmpty || this.#isPaused || !this.#bucket.isUsable) return;
    if (this.#open === undefined) {
      if (this.#opening === undefined) void this.#openBucket();
      return;
    }
    for (const change of this.#changes.take()) this.#send(change);
    if (this.#awaited === undefined) this.#checkReplies();
  }

  async #openBucket(): Promise<void> {
    const opening = this.#bucket.open();
    this.#opening = opening;
    try {
      const open = await opening;
      if (opening !== this.#opening) return;
      this.#open = open;
    } catch (cause) {
      if (opening !== this.#opening) return;
      if (cause instanceof StoreError) this.#failAll(cause);
      else this.#pause();
    }
    this.#opening = undefined;
    this.#schedule();
  }

  #send(change: Change<TopicContent>): void {
    const { stamp } = change.content;
    if (stamp !== undefined && isConditional(stamp)) void this.#compareAndSet(change, stamp);
    else this.#publish(change, withdrawalLinesOf(stamp), "");
  }

  /** A record replaces only a lower version. Otherwise the entry counts as a later change. */
  async #compareAndSet(change: Change<TopicContent>, stamp: Stamp): Promise<void> {
    const { onlyVersion } = stamp;
    const bucket = this.#bucket;
    const open = this.#open;
    const { name } = change.content.topic;
    const isDue = (): boolean =>
      open === this.#open && this.#changes.find(change.number) === change;
    const lines = onlyVersion === undefined ? recordLinesOf(stamp) : withdrawalLinesOf(stamp);
    try {
      const last = await bucket.lastOf(bucket.subjectOf(change.entryName));
      if (!isDue()) return;
      const entry = last && entryOf(last, impulseOf(name, last));
      if (isOutdated(stamp, entry)) this.#stored(change);
      // A cluster may remember the id of an attempt that it has refused.
      else this.#publish(change, [...lines, expectedLineOf(last)], `.${++this.#attemptCount}`);
    } catch (cause) {
      if (!isDue()) return;
      if (!isRefusal(cause) && !(cause instanceof PeerError)) return this.#pause();
      const what = `cannot be read, so an older change of ${name} may replace a newer one`;
      this.#failure(`compare ${name}`, what, cause, name);
      this.#publish(change, lines, "");
    }
  }

  #publish(change: Change<TopicContent>, lines: readonly string[], attempt: string): void {
    const { entryName, number, content } = change;
    const { topic, payload, label, marks } = content;
    const { link } = this.#bucket;
    const headers = this.#headers.writeWithin(link.messageBytesMax - payload.length, {
      label,
      topicHash: topic.hash,
      marks: marks?.(),
      messageId: `${this.#id}.${number}${attempt}`,
      line: (marks ? lines : [deleteMarkerLine, ...lines]).join("\r\n") || undefined,
    });
    if (lines.length > 0 && headers.length + payload.length > link.messageBytesMax) {
      const what = `has no room for the headers of a record of ${topic.name}, so it may replace a newer one; raise max_payload`;
      this.#failure(`record ${topic.name}`, what, undefined, topic.name);
      return this.#publish(change, [], "");
    }
    try {
      const options = publishOptionsOf(headers, `${this.#inbox}.${number}`);
      link.publishUncounted(this.#bucket.publishSubjectOf(entryName), payload, options);
    } catch (cause) {
      // For example, the value is too long for this server.
      this.#reject(change, cause);
    }
  }

  #checkReplies(): void {
    const oldest = this.#changes.oldestInFlight;
    const isLate = oldest !== undefined && oldest === this.#awaited;
    this.#awaited = oldest;
    if (isLate) this.#pause();
    else if (oldest !== undefined) this.#replyCheck.set(systemClock.nowMs() + replyMsMax);
  }

  #handleReply(message: ReceivedMessage): void {
    const change = this.#changes.find(Number(message.subject.slice(this.#inbox.length + 1)));
    // While the bucket is in doubt, replies are ignored: all changes in flight are sent again.
    if (change?.isSent !== true || this.#open === undefined) return;
    const result = parsePublishAck(message, this.#open);
    if (result === undefined) return;
    if (result.kind === "taken") this.#stored(change);
    else if (isConflict(message)) this.#send(change);
    else if (result.kind === "never" || result.isFull) this.#reject(change, result.why);
    else this.#pause();
  }

  #stored(change: Change<TopicContent>): void {
    const { topic, marks } = change.content;
    this.#backOff.worked(Number.POSITIVE_INFINITY);
    if (topic.denial !== undefined) this.#bucket.ended(`denied ${topic.subject}`);
    topic.denial = undefined;
    if (marks === undefined) this.#markerStored(topic.name);
    this.#finish(change, undefined);
  }

  #reject(change: Change<TopicContent>, cause: unknown): void {
    const { name } = change.content.topic;
    const error = this.#bucket.errorOf(`has refused a change of ${name}`, cause, name);
    this.#bucket.report(error.message, error, name);
    this.#finish(change, error);
  }

  /** Handles a permission violation for publishing an entry, after which no reply will come. */
  denied(entryName: string, cause: unknown): void {
    const change = this.#changes.firstOf(entryName);
    if (change?.isSent !== true) return;
    const { topic } = change.content;
    const subject = this.#bucket.publishSubjectOf(`${topic.entryPrefix}*`);
    const what = `cannot store ${topic.subject} without the permission to publish to ${subject}`;
    const error = this.#failure(`denied ${topic.subject}`, what, cause, topic.name);
    topic.denial = { error, untilMs: systemClock.nowMs() + refusalMs };
    this.#finish(change, error);
  }

  #finish(change: Change<TopicContent>, error: StoreError | undefined): void {
    this.#changes.remove(change);
    this.#puts.settle(change, error);
    this.#deletions.settle(change, error);
    this.#schedule();
  }

  #failAll(error: StoreError): void {
    for (const change of this.#changes.all()) this.#finish(change, error);
  }

  /**
   * Resolves when all earlier changes are stored or have been refused.
   * @throws {ClosedError} (rejects) if `close` comes first.
   */
  flushed(signal?: AbortSignal): Promise<void> {
    return this.#changes.flushed(signal);
  }

  close(): void {
    this.#isClosed = true;
    this.#changes.notifyFlushed();
    const { size } = this.#changes;
    if (size > 0) {
      const count = size === 1 ? "a change" : `${size} changes`;
      const what = `had not confirmed ${count} when the ganglion was closed`;
      const error = this.#failure("closed", what);
      this.#changes.rejectFlushed(new ClosedError(error.message));
      this.#failAll(error);
    }
    this.#rewind();
    this.#retry.set(undefined);
    this.#puts.close();
  }
}

/** The header line with which the server refuses a change if the entry has changed since its read. */
function expectedLineOf(last: StoredMessage | undefined): string {
  return `Nats-Expected-Last-Subject-Sequence: ${last?.sequence ?? 0}`;
}

/** Whether a change depends on the entry that it replaces. */
function isConditional({ writer, onlyVersion }: Stamp): boolean {
  return writer !== undefined || onlyVersion !== undefined;
}

/** Whether such a change must leave the entry as it is. */
function isOutdated(stamp: Stamp, entry: ServerEntry | undefined): boolean {
  const { version, onlyVersion, origin } = stamp;
  if (entry === undefined) return false;
  if (onlyVersion === undefined) return entry.version >= version;
  // A setting of an earlier release is no value of an earlier run.
  if (entry.writer !== undefined && version === 0) return true;
  const label = entry.impulse?.label;
  if (label !== undefined && textOfOrigin(label) === origin) return false;
  // An older entry remains if the marker has overtaken its value, which would have replaced that entry.
  return entry.version > onlyVersion;
}

/** A rejection that the caller need not handle. */
function rejected(error: StoreError): Promise<void> {
  const promise = Promise.reject(error);
  promise.catch(() => {});
  return promise;
}
