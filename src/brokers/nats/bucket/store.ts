/**
 * Stores the last value of each key, and the schemas, in a key-value bucket beside the stream. It sends
 * nothing to the server until a type needs it.
 */

import type { SchemaText } from "../../../codec/schema.ts";
import type { Impulse } from "../../../core/impulse.ts";
import type { Label } from "../../../core/impulse-id.ts";
import type {
  Owner,
  ServerStore,
  SiteEntry,
  Stamp,
  StoreWatch,
  StoreWatcher,
} from "../../../core/server-store.ts";
import { waitAtMost } from "../../../core/wait-at-most.ts";
import { systemClock } from "../../../io/clock.ts";
import { siteSuffix, tokenOf } from "../../../protocol/nats-bucket.ts";
import { PeerError } from "../../../util/errors.ts";
import type { Marks } from "../../shared/marks.ts";
import { isServerError, streamNotFound } from "../server-errors.ts";
import { BothOwners } from "./both-owners.ts";
import { Bucket, type BucketParts, isRefusal } from "./bucket.ts";
import { entryOf, impulseOf, siteEntryOf } from "./entry.ts";
import { type MarkerRetention, MarkerSweeper, markerRetention } from "./marker-sweeper.ts";
import { StoredSchemas, type StoredSchemasParts } from "./schemas.ts";
import { SharedReaders } from "./shared-readers.ts";
import { BucketWatch } from "./watch.ts";
import { BucketWriter, timeoutMsMin, type WriterOptions } from "./writer.ts";

export interface BucketStoreParts extends BucketParts, WriterOptions {
  readonly schemas: Pick<StoredSchemasParts, "find" | "released">;
  /** The optional headers of a message. */
  readonly marksOf: (impulse: Impulse) => Marks | undefined;
}

interface ReadReply {
  /** Undefined if the NATS server has refused the read. */
  readonly entry: SiteEntry | undefined;
}

const reachPauseMs = 100;

export class BucketStore implements ServerStore {
  /** Tests replace it before the first change. */
  markerRetention: MarkerRetention = markerRetention;
  readonly schemas: StoredSchemas;
  readonly #parts: BucketStoreParts;
  readonly #bucket: Bucket;
  readonly #readers: SharedReaders;
  readonly #watches = new Set<BucketWatch>();
  /** The id of the last value without a key, by topic; see `StreamFallback`. */
  readonly #lastLabels = new Map<string, Label | undefined>();
  #writer: BucketWriter | undefined;
  #sweeper: MarkerSweeper | undefined;
  #isClosed = false;

  constructor(parts: BucketStoreParts) {
    this.#parts = parts;
    this.#bucket = new Bucket(parts, () => {
      this.schemas.forget();
      this.#restartReaders();
    });
    this.#readers = new SharedReaders(this.#bucket);
    this.schemas = new StoredSchemas({
      ...parts.schemas,
      write: (topic, id, record) => this.#obtainWriter().writeSchema(topic, id, record),
      read: async (topic, id) => {
        const bucket = this.#bucket;
        return (await bucket.lastOf(bucket.subjectOf(bucket.schemaPrefixOf(topic) + id)))?.data;
      },
    });
  }

  schemaOf(topic: string, id: string): Promise<SchemaText | undefined> {
    // A dead letter has the payload of its original.
    return this.schemas.read(topic.replace(/^dead-letter\./, ""), id);
  }

  put(topic: string, key: string, impulse: Impulse, stamp?: Stamp): Promise<void> {
    const { label } = impulse;
    this.schemas.note(impulse);
    if (key === "") this.#lastLabels.set(topic, label);
    // The ganglion may capture the message's trace context only after this call.
    const marks = (): Marks | undefined => this.#parts.marksOf(impulse);
    const payload = new Uint8Array(impulse.bytes);
    return this.#obtainWriter().write(topic, key, { payload, label, marks, stamp });
  }

  delete(topic: string, key: string, stamp?: Stamp): Promise<void> {
    const label = key === "" ? this.#lastLabels.get(topic) : undefined;
    const marker = { payload: new Uint8Array(0), label, marks: undefined, stamp };
    return this.#obtainWriter().write(topic, key, marker);
  }

  #obtainWriter(): BucketWriter {
    if (this.#writer !== undefined) return this.#writer;
    const sweeper = new MarkerSweeper(this.#bucket, this.markerRetention);
    this.#sweeper = sweeper;
    this.#writer = new BucketWriter(this.#bucket, this.#parts, (topic) =>
      sweeper.markerStored(topic),
    );
    if (this.#isClosed) this.#writer.close();
    return this.#writer;
  }

  watch(topic: string, watcher: StoreWatcher, owner?: Owner): StoreWatch {
    if (owner === undefined) return new BothOwners((...one) => this.watch(topic, ...one), watcher);
    const watch: BucketWatch = new BucketWatch({
      bucket: this.#bucket,
      readers: this.#readers,
      topic,
      owner,
      watcher,
      lastInStream: () =>
        this.#bucket.lastOf(this.#parts.subjects.of(topic), this.#parts.stream.name),
      closed: () => void this.#watches.delete(watch),
    });
    if (this.#isClosed) watch.close();
    else this.#watches.add(watch);
    return watch;
  }

  async read(topic: string, key: string): Promise<SiteEntry | undefined> {
    return this.#bucket.isUsable ? await this.#read(topic, key).catch(() => undefined) : undefined;
  }

  async reach(topic: string, key: string): Promise<SiteEntry | undefined> {
    const endsMs = systemClock.nowMs() + Math.max(this.#parts.timeoutMs, timeoutMsMin);
    while (!this.#isClosed && systemClock.nowMs() < endsMs) {
      const reply = await this.#tryRead(topic, key, endsMs - systemClock.nowMs());
      if (reply !== undefined) {
        this.#bucket.ended("unreachable");
        return reply.entry;
      }
      await new Promise<void>((resolve) => systemClock.startTimer(reachPauseMs, resolve));
    }
    const what = "cannot be reached, so this attempt to save a value has changed nothing";
    const error = this.#bucket.errorOf(what, undefined, topic);
    this.#bucket.report("unreachable", error, topic);
    throw error;
  }

  /** Resolves with undefined if the NATS server does not reply in time, or has a temporary failure. */
  async #tryRead(topic: string, key: string, timeoutMs: number): Promise<ReadReply | undefined> {
    if (!this.#bucket.isUsable) return undefined;
    let reply: ReadReply | undefined;
    const read = async (): Promise<void> => {
      try {
        reply = { entry: await this.#read(topic, key) };
      } catch (cause) {
        // The write may still succeed: it needs other permissions, and creates a missing bucket.
        if (isRefusal(cause) || cause instanceof PeerError || isServerError(cause, streamNotFound))
          reply = { entry: undefined };
      }
    };
    await waitAtMost(timeoutMs, read());
    return reply;
  }

  async #read(topic: string, key: string): Promise<SiteEntry> {
    const bucket = this.#bucket;
    const subject = bucket.subjectOf(bucket.entryPrefixOf(topic) + tokenOf(key));
    const both = await Promise.all([bucket.lastOf(subject + siteSuffix), bucket.lastOf(subject)]);
    const [site, old] = both.map((each) => each && siteEntryOf(each, impulseOf(topic, each)));
    const other = both[1] && entryOf(both[1], impulseOf(topic, both[1]));
    const programVersion = other?.impulse && !other.writer ? other.version : undefined;
    const entry = old && old.version > (site?.version ?? 0) ? old : site;
    return { version: 0, ...entry, programVersion };
  }

  lastMessageOf(topic: string): Promise<Impulse | undefined> {
    if (!this.#bucket.isUsable) return Promise.resolve(undefined);
    return this.#bucket
      .lastOf(this.#parts.subjects.of(topic), this.#parts.stream.name)
      .then((message) => message && impulseOf(topic, message))
      .catch(() => undefined);
  }

  /** True while changes wait for the server. */
  get hasPending(): boolean {
    return this.#writer?.isEmpty === false;
  }

  /** @param isUsable True if there is a connection now, and JetStream is set up on it. */
  connectionChanged(isUsable: boolean): void {
    if (this.#isClosed) return;
    this.#bucket.connectionChanged(isUsable);
    this.#writer?.connectionChanged();
    if (isUsable) this.schemas.connected();
    this.#restartReaders();
  }

  #restartReaders(): void {
    this.#sweeper?.interrupt();
    for (const watch of this.#watches) watch.restart();
  }

  /**
   * Handles a permission violation for publishing to the subject.
   * @returns False if the subject has nothing to do with the bucket.
   */
  denied(subject: string, cause: unknown): boolean {
    if (subject.startsWith("$JS.") && subject.split(".").includes(this.#bucket.streamName)) {
      // The client library rejects all other API requests itself.
      this.#readers.denied(subject, cause);
      return true;
    }
    // A server with a domain may name the subject with or without the API prefix.
    const prefixes = [this.#bucket.publishSubjectOf(""), this.#bucket.subjectOf("")];
    const prefix = prefixes.find((each) => subject.startsWith(each));
    if (prefix !== undefined) this.#writer?.denied(subject.slice(prefix.length), cause);
    return prefix !== undefined && this.#writer !== undefined;
  }

  /** See `BucketWriter.flushed`. */
  async flushed(signal?: AbortSignal): Promise<void> {
    await this.#writer?.flushed(signal);
  }

  /** Waits for the pending changes and the sweep, at most until `lingerOver`. */
  async close(lingerOver: Promise<void>): Promise<void> {
    for (const watch of [...this.#watches]) watch.close();
    if (this.hasPending) await Promise.race([this.flushed().catch(() => {}), lingerOver]);
    this.#isClosed = true;
    this.#writer?.close();
    if (this.#bucket.isUsable) await Promise.race([this.#sweeper?.idle, lingerOver]);
    this.#sweeper?.interrupt();
    this.#bucket.connectionChanged(false);
  }
}
