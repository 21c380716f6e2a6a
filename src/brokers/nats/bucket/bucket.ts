/**
 * Finds or creates the key-value bucket beside a stream, and reports its failures.
 *
 * A bucket is a stream with one message per subject. Source: NATS ADR-8, "JetStream based Key-Value
 * Stores". Only `addConsumer` changes a setting of an existing bucket.
 */
import type { JetStreamManager, StreamConfig, StreamInfo } from "@nats-io/jetstream";
import { Origin } from "../../../core/impulse-id.ts";
import { systemClock } from "../../../io/clock.ts";
import { bucketNameOf, entryPrefixOf, schemaPrefixOf } from "../../../protocol/nats-bucket.ts";
import { StoreError } from "../../../util/errors.ts";
import { because } from "../../../util/text/failure-reason.ts";
import { covers } from "../../shared/minimal-subscriptions.ts";
import type { NatsLink } from "../link.ts";
import {
  bytesMaxRequired,
  classifyError,
  explain,
  isLimitReached,
  isServerError,
  streamNotFound,
} from "../server-errors.ts";
import { ownDescription, type StreamIdentity, subjectsOf } from "../stream/validation.ts";
import type { Subjects } from "../subjects.ts";
import { type StoredMessage, storedAtMsOf } from "./entry.ts";

/** How long plexo does not repeat a request that the server has refused on this connection. */
export const refusalMs = 30_000;
/** The delays between retries after a temporary failure. */
export const retryDelays = { retryMinMs: 50, retryMaxMs: 2_000 } as const;

export interface BucketParts {
  /** The stream's name, and its domain if that differs from the connected server's. */
  readonly stream: StreamIdentity;
  readonly subjects: Subjects;
  readonly link: NatsLink;
  /** The prefix of reply subjects, without the trailing dot. */
  readonly inboxPrefix: string;
  /** Undefined before the first connection. */
  readonly manager: () => JetStreamManager | undefined;
  readonly report: (error: StoreError, topic: string | undefined) => void;
}

/** The bucket, as the server has described it. */
export interface OpenBucket extends StreamIdentity {
  readonly manager: JetStreamManager;
}

export class Bucket {
  readonly name: string;
  /** The name of the stream that holds the bucket's entries. */
  readonly streamName: string;
  readonly link: NatsLink;
  /** The prefix of JetStream API subjects, without the trailing dot. */
  readonly api: string;
  readonly #parts: BucketParts;
  #isUsable = false;
  #opening: Promise<OpenBucket> | undefined;
  /** Until then, `#opening` is not replaced, because it is a refusal. */
  #refusedUntilMs: number | undefined;
  #createdMs: number | undefined;
  /** The failures that were reported and have not ended since. */
  readonly #reported = new Set<string>();
  readonly #replaced: () => void;

  /** @param replaced Called when the bucket turns out to be another one than before. */
  constructor(parts: BucketParts, replaced: () => void) {
    const { name, domain } = parts.stream;
    this.name = bucketNameOf(name);
    this.streamName = `KV_${this.name}`;
    this.link = parts.link;
    this.api = domain === undefined ? "$JS.API" : `$JS.${domain}.API`;
    this.#parts = parts;
    this.#replaced = replaced;
  }

  /** True while there is a connection on which JetStream is set up. */
  get isUsable(): boolean {
    return this.#isUsable;
  }

  /** The creation time as last known, which distinguishes a recreated bucket. */
  get createdMs(): number | undefined {
    return this.#createdMs;
  }

  connectionChanged(isUsable: boolean): void {
    this.#isUsable = isUsable;
    this.#refusedUntilMs = undefined;
    this.#opening = undefined;
  }

  /** A new prefix for reply subjects, without the trailing dot. */
  makeInbox(): string {
    return `${this.#parts.inboxPrefix}.${new Origin().text}`;
  }

  /** The part of the names of a topic's entries before the key. */
  entryPrefixOf(topic: string): string {
    return entryPrefixOf(this.#parts.subjects.of(topic));
  }

  /** The part of the names of a topic's schemas before the id. */
  schemaPrefixOf(topic: string): string {
    return schemaPrefixOf(this.#parts.subjects.prefix, topic);
  }

  /** The subject under which an entry is stored. */
  subjectOf(entryName: string): string {
    return `$KV.${this.name}.${entryName}`;
  }

  /** The subject to which an entry is sent. Only API subjects reach another domain (ADR-19). */
  publishSubjectOf(entryName: string): string {
    const subject = this.subjectOf(entryName);
    return this.#parts.stream.domain === undefined ? subject : `${this.api}.${subject}`;
  }

  /**
   * Resolves when the bucket exists. Call it only while `isUsable`.
   * @throws {StoreError} (rejects) if the server refuses, which has been reported. Any other error
   *   is temporary.
   */
  open(): Promise<OpenBucket> {
    if (systemClock.nowMs() >= (this.#refusedUntilMs ?? Number.POSITIVE_INFINITY)) {
      this.connectionChanged(this.#isUsable);
    }
    if (this.#opening !== undefined) return this.#opening;
    const opening: Promise<OpenBucket> = this.#findOrCreate().catch((cause: unknown) => {
      const isCurrent = this.#opening === opening;
      if (!isRefusal(cause)) {
        if (isCurrent) this.#opening = undefined;
        throw cause;
      }
      if (isCurrent) this.#refusedUntilMs = systemClock.nowMs() + refusalMs;
      const error = this.errorOf(
        "cannot be used, so the server keeps no value per key, and no schema",
        cause,
      );
      this.report("open", error);
      throw error;
    });
    this.#opening = opening;
    return opening;
  }

  /** Asks the leader of a stream for the last message of a subject. */
  async lastOf(
    subject: string,
    stream: string = this.streamName,
  ): Promise<StoredMessage | undefined> {
    const query = { last_by_subj: subject };
    const message = await this.#parts.manager()?.streams.getMessage(stream, query);
    if (!message) return undefined;
    const { data, header: headers, seq: sequence, timestamp } = message;
    return { subject, data, headers, stream, sequence, storedAtMs: storedAtMsOf(timestamp) };
  }

  /** Makes the next `open` ask the server again, because the bucket may be gone. */
  doubt(): void {
    if (this.#refusedUntilMs === undefined) this.#opening = undefined;
  }

  async #findOrCreate(): Promise<OpenBucket> {
    const manager = this.#parts.manager();
    if (manager === undefined) throw new Error("there is no connection yet");
    const info: StreamInfo & Partial<StreamIdentity> =
      (await this.#find(manager)) ?? (await this.#create(manager));
    const all = this.subjectOf(">");
    if (!subjectsOf(info.config).some((each) => covers(each, all))) {
      throw new StoreError(`its stream ${this.streamName} does not capture ${all}`);
    }
    this.ended("open");
    this.#checkSame(Date.parse(info.created));
    return { manager, name: this.streamName, domain: info.domain };
  }

  #checkSame(createdMs: number): void {
    const beforeMs = this.#createdMs;
    this.#createdMs = createdMs;
    if (beforeMs === undefined || beforeMs === createdMs) return;
    const error = this.errorOf(
      "was missing and has been created again; running servers write their settings back",
    );
    this.#parts.report(error, undefined);
    this.#replaced();
  }

  async #find(manager: JetStreamManager): Promise<StreamInfo | undefined> {
    try {
      return await manager.streams.info(this.streamName);
    } catch (cause) {
      if (isServerError(cause, streamNotFound)) return undefined;
      throw cause;
    }
  }

  async #create(manager: JetStreamManager): Promise<StreamInfo> {
    const { config: beside } = await manager.streams.info(this.#parts.stream.name);
    const config = {
      name: this.streamName,
      description: ownDescription,
      subjects: [this.subjectOf(">")],
      storage: beside.storage,
      num_replicas: beside.num_replicas,
      max_msgs_per_subject: 1,
      discard: "new",
      allow_rollup_hdrs: true,
      allow_direct: true,
      deny_delete: true,
    } satisfies Partial<StreamConfig>;
    try {
      // A size limit reserves that much storage, so set one only if the account demands it.
      return await manager.streams.add(config).catch((cause: unknown) => {
        if (!isServerError(cause, bytesMaxRequired)) throw cause;
        return manager.streams.add({ ...config, max_bytes: beside.max_bytes });
      });
    } catch (cause) {
      // Another program may have created the bucket concurrently.
      const found = await this.#find(manager);
      if (found === undefined) throw cause;
      return found;
    }
  }

  /** @param what Continues a sentence whose subject is the bucket. */
  errorOf(what: string, cause?: unknown, topic?: string): StoreError {
    const start = `the NATS bucket ${this.name} ${what}`;
    const details = { bucket: this.name, ...(topic === undefined ? {} : { topic }) };
    if (cause === undefined) return new StoreError(start, { details });
    // The remedies for other mistakes name options of the stream.
    const isServerFault = classifyError(cause).fault === "server";
    return new StoreError((isServerFault ? explain : because)(start, cause), { cause, details });
  }

  /** Reports a failure, unless one of the same `kind` was reported and has not `ended`. */
  report(kind: string, error: StoreError, topic?: string): void {
    if (this.#reported.has(kind)) return;
    this.#reported.add(kind);
    this.#parts.report(error, topic);
  }

  ended(kind: string): void {
    this.#reported.delete(kind);
  }
}

/** Whether a retry helps only after an operator has changed a permission or a limit. */
export function isRefusal(cause: unknown): boolean {
  if (cause instanceof StoreError || !classifyError(cause).isTransient) return true;
  // "as": the client library's errors have the server's `err_code` in `code`.
  return isLimitReached({ err_code: (cause as { readonly code?: unknown } | undefined)?.code });
}
