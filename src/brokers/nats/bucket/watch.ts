/**
 * Passes the values that one owner has stored for a topic to a watcher, and then each change.
 *
 * After a reconnect or any other interruption, the watch reads the whole topic again and passes on
 * the differences. So it also notices a deletion whose marker is gone, and a recreated bucket.
 */

import type { Impulse } from "../../../core/impulse.ts";
import type { Marker, Owner, StoreWatch, StoreWatcher } from "../../../core/server-store.ts";
import { Alarm } from "../../../io/alarm.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { siteSuffix, textOfToken } from "../../../protocol/nats-bucket.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { PeerError, StoreError } from "../../../util/errors.ts";
import { classifyError } from "../server-errors.ts";
import { type Bucket, isRefusal, refusalMs, retryDelays } from "./bucket.ts";
import {
  concernsSite,
  entryOf,
  impulseOf,
  isMarker,
  isWithdrawalMarker,
  type StoredMessage,
  siteEntryOf,
} from "./entry.ts";
import { OldRecords } from "./old-records.ts";
import { PurgeRecord, purgeRecordToken } from "./purge-record.ts";
import type { ReaderUser, SharedReaders } from "./shared-readers.ts";
import { type StoredValue, StreamFallback } from "./stream-fallback.ts";

export interface WatchParts {
  readonly bucket: Bucket;
  readonly readers: SharedReaders;
  readonly topic: string;
  readonly owner: Owner;
  readonly watcher: StoreWatcher;
  /** Fetches the topic's last message from the stream. Rejects if the server does not reply. */
  readonly lastInStream: () => Promise<StoredMessage | undefined>;
  readonly closed: () => void;
}

/** As many as a state holds. */
const keysMax = 100_000;
/** How long `ready` waits for a connection, and then for each next entry. */
const connectMsMax = 2_000;
const silenceMsMax = 5_000;
/** The delays between retries at a limit of the server, which may be reached only for a moment. */
const limitDelays = { retryMinMs: 500, retryMaxMs: refusalMs } as const;

export class BucketWatch implements StoreWatch {
  readonly ready: Promise<boolean>;
  problem: string | undefined;
  readonly #parts: WatchParts;
  readonly #fallback = new StreamFallback();
  /** The keys that the watcher has, each with the `versionOf` its value. */
  readonly #known = new Map<string, string>();
  /** The values read so far, oldest first; undefined once they have been passed on. */
  #snapshot: Map<string, StoredValue> | undefined;
  /** By key, the markers in that read that have been stored since the previous one. */
  readonly #newMarkers = new Map<string, Marker>();
  /** The sequence number of the last entry that was read, and of the last one that was passed on. */
  #readUpTo = 0;
  #passedUpTo = 0;
  #reader: ReaderUser | undefined;
  #oldRecords: OldRecords | undefined;
  #hasRead = false;
  /** True once it is known that this program has to work without the bucket. */
  #isExcluded = false;
  /** Identifies the bucket that was read last. */
  #bucketCreatedMs: Bucket["createdMs"] | undefined;
  #resolveReady: ((isComplete: boolean) => void) | undefined;
  readonly #readyTimeout = new Alarm(systemClock, () => {
    this.#noteUnread(this.#errorOf("the NATS server has not sent them in time"));
    this.#settleReady(false);
  });
  readonly #limitBackOff = new BackOff(limitDelays);
  readonly #backOff = new BackOff(retryDelays);
  readonly #retry = new Alarm(systemClock, () => this.restart());

  constructor(parts: WatchParts) {
    this.#parts = parts;
    this.ready = new Promise((resolve) => {
      this.#resolveReady = resolve;
    });
    // The connection decides whether the process stays alive.
    this.#readyTimeout.unref();
    this.#retry.unref();
    const waitMs = parts.bucket.isUsable ? silenceMsMax : connectMsMax;
    this.#readyTimeout.set(systemClock.nowMs() + waitMs);
    this.restart();
  }

  /** Reads the topic from the start. While there is no connection, it only stops reading. */
  restart(): void {
    this.#stop();
    const { bucket, readers, topic } = this.#parts;
    if (!bucket.isUsable) return;
    const snapshot = new Map<string, StoredValue>();
    this.#snapshot = snapshot;
    this.#oldRecords = new OldRecords(bucket, topic);
    this.#reader = {
      entry: (token, message) => this.#receive(token, message),
      caughtUp: () => void this.#caughtUp(snapshot),
      failed: (cause) => this.#failed(cause),
      progressed: () => this.#progressed(),
    };
    readers.join(topic, this.#reader);
  }

  #stop(): void {
    const { readers, topic, watcher } = this.#parts;
    if (this.#reader !== undefined) {
      readers.leave(topic, this.#reader);
      watcher.interrupted?.();
    }
    this.#reader = undefined;
    this.#oldRecords?.stop();
    this.#snapshot = undefined;
    this.#newMarkers.clear();
    this.#readUpTo = 0;
    this.#retry.set(undefined);
  }

  #progressed(): void {
    if (this.#resolveReady) this.#readyTimeout.set(systemClock.nowMs() + silenceMsMax);
  }

  #receive(token: string, message: StoredMessage): void {
    this.#progressed();
    this.#readUpTo = message.sequence;
    if (this.#snapshot === undefined) this.#passedUpTo = message.sequence;
    if (token === purgeRecordToken) {
      this.#dropRevived(message);
      return;
    }
    const isForSite = this.#parts.owner === "site";
    if (isForSite && !concernsSite(message)) return;
    const entryOwner = token.endsWith(siteSuffix) ? "site" : "program";
    const key = textOfToken(entryOwner === "site" ? token.slice(0, -siteSuffix.length) : token);
    if (key === undefined) {
      this.#skip("invalid", "its key is not encoded as plexo does it");
      return;
    }
    const impulse = this.#impulseOf(message);
    if (impulse === undefined) {
      if (entryOwner === this.#parts.owner)
        this.#parts.watcher.skipped?.(key, undefined, new Date(message.storedAtMs));
      return;
    }
    const entry = (isForSite ? siteEntryOf : entryOf)(message, impulse);
    if (entry === undefined) return;
    const value = { impulse, storedAtMs: message.storedAtMs, entry };
    if (isForSite) {
      if (this.#oldRecords?.accepts(key, message, entry)) this.#take(key, value, message);
      return;
    }
    this.#fallback.entryRead(entryOwner, key, value, entry.impulse === undefined);
    if (entryOwner === "site") return;
    if (entry.writer === undefined) this.#take(key, value, message);
    // A record of an earlier release has replaced the program's value.
    else if (this.#snapshot !== undefined) this.#snapshot.delete(key);
    else if (this.#known.has(key)) this.#passDeletion(key);
  }

  #take(key: string, value: StoredValue, message: StoredMessage): void {
    const { impulse, entry, storedAtMs } = value;
    const isDeleted = entry?.impulse === undefined;
    const hasExpired = isMarker(message.headers) && !isWithdrawalMarker(message.headers);
    const isWithdrawal = isDeleted && !hasExpired;
    if (isWithdrawal) this.#parts.watcher.withdrawn?.(key, new Date(storedAtMs), entry);
    const keys = this.#snapshot ?? this.#known;
    if (!isDeleted && keys.size >= keysMax && !keys.has(key)) {
      this.#skip("too many", `a state holds at most ${keysMax} keys`);
      this.#parts.watcher.skipped?.(key, impulse, new Date(message.storedAtMs));
    } else if (this.#snapshot === undefined) {
      if (isDeleted) this.#passDeletion(key);
      else this.#pass(key, value);
    } else {
      // A bucket with history also has the values before a marker, which nobody must see.
      this.#snapshot.delete(key);
      if (!isDeleted) this.#snapshot.set(key, value);
    }
    const marker = isWithdrawal ? { storedAtMs: Math.floor(storedAtMs) } : undefined;
    this.#noteMarker(key, marker, message.sequence);
  }

  #noteMarker(key: string, marker: Marker | undefined, sequence: number): void {
    this.#newMarkers.delete(key);
    if (marker === undefined) return;
    // Sequence numbers restart in a recreated bucket.
    const isNew =
      sequence > this.#passedUpTo || this.#parts.bucket.createdMs !== this.#bucketCreatedMs;
    if (this.#snapshot === undefined) this.#parts.watcher.markerAdded?.(key, marker);
    else if (this.#hasRead && isNew) evictOldest(this.#newMarkers.set(key, marker), keysMax);
  }

  #dropRevived({ data }: StoredMessage): void {
    if (this.#snapshot === undefined) return;
    const record = PurgeRecord.read(data, this.#parts.bucket.createdMs);
    for (const [key, { impulse }] of this.#snapshot) {
      if (impulse.delivery && record.hides(impulse.delivery.sequence)) this.#snapshot.delete(key);
    }
  }

  #impulseOf(message: StoredMessage): Impulse | undefined {
    try {
      return impulseOf(this.#parts.topic, message);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#skip("invalid", cause.message);
      return undefined;
    }
  }

  #skip(kind: string, why: string): void {
    const { bucket, topic } = this.#parts;
    const error = bucket.errorOf(`has an entry of ${topic} that is skipped`, why, topic);
    bucket.report(`${kind} ${topic}`, error, topic);
  }

  async #caughtUp(snapshot: Map<string, StoredValue>): Promise<void> {
    const last = await this.#lastInStream();
    if (snapshot !== this.#snapshot) return;
    const hadRead = this.#hasRead;
    this.#snapshot = undefined;
    this.#hasRead = true;
    this.problem = undefined;
    this.#limitBackOff.worked(Number.POSITIVE_INFINITY);
    this.#backOff.worked(Number.POSITIVE_INFINITY);
    this.#parts.bucket.ended(`reach ${this.#parts.topic}`);
    this.#parts.bucket.ended(`read ${this.#parts.topic}`);
    if (last !== undefined && last !== "unknown" && this.#fallback.prefers(last)) {
      snapshot.set("", last);
      this.#newMarkers.delete("");
    }
    const mayBeInStream = last === "unknown" && !this.#fallback.isWithdrawn;
    const reader = this.#reader;
    const { createdMs } = this.#parts.bucket;
    const isSameBucket = createdMs === this.#bucketCreatedMs;
    this.#bucketCreatedMs = createdMs;
    this.#passedUpTo = this.#readUpTo;
    if (this.#parts.watcher.migrates) this.#oldRecords?.migrate();
    // The watcher may close this watch at any call.
    for (const key of [...this.#known.keys()]) {
      const isGone = !snapshot.has(key) && !(key === "" && mayBeInStream);
      if (isGone && reader === this.#reader) this.#passDeletion(key, isSameBucket);
    }
    for (const [key, value] of snapshot) {
      if (reader === this.#reader) this.#passIfNew(key, value);
    }
    for (const [key, marker] of this.#newMarkers) this.#parts.watcher.markerAdded?.(key, marker);
    this.#newMarkers.clear();
    if (reader === this.#reader && hadRead && !isSameBucket) this.#parts.watcher.lost?.();
    if (reader === this.#reader) this.#parts.watcher.caughtUp?.(true);
    this.#settleReady(true);
  }

  async #lastInStream(): Promise<StoredValue | "unknown" | undefined> {
    if (!this.#fallback.isPossible || this.#parts.owner === "site") return undefined;
    try {
      const message = await this.#parts.lastInStream();
      if (message === undefined) return undefined;
      return { impulse: impulseOf(this.#parts.topic, message), storedAtMs: message.storedAtMs };
    } catch {
      return "unknown";
    }
  }

  #failed(cause: unknown): void {
    const { bucket, topic } = this.#parts;
    this.#stop();
    const error = this.#errorOf(cause);
    if (!isRefusal(cause)) {
      // The stream is no substitute now: the bucket may know that its message was withdrawn.
      bucket.doubt();
      this.#retry.set(systemClock.nowMs() + this.#backOff.next());
      // A failure that ends before the timeout of `ready`, such as an election, needs no incident.
      if (this.problem === undefined) return;
      this.#noteUnread(error);
      bucket.report(`reach ${topic}`, error, topic);
      return;
    }
    // `Bucket.open` has reported its own refusal.
    if (!(cause instanceof StoreError)) bucket.report(`read ${topic}`, error, topic);
    this.#isExcluded = cause instanceof StoreError || !classifyError(cause).isTransient;
    this.#noteUnread(error);
    const delayMs = this.#isExcluded ? refusalMs : this.#limitBackOff.next();
    this.#retry.set(systemClock.nowMs() + delayMs);
    if (!this.#hasRead) void this.#useStreamOnly();
  }

  #errorOf(cause: unknown): StoreError {
    const { bucket, topic } = this.#parts;
    return bucket.errorOf(`does not deliver the values of ${topic}`, cause, topic);
  }

  #noteUnread({ message }: StoreError): void {
    this.problem = this.#hasRead || this.#isExcluded ? undefined : message;
  }

  async #useStreamOnly(): Promise<void> {
    const snapshot = new Map<string, StoredValue>();
    this.#snapshot = snapshot;
    const last = await this.#lastInStream();
    if (snapshot !== this.#snapshot) return;
    if (last !== undefined && last !== "unknown" && this.#fallback.prefers(last)) {
      this.#passIfNew("", last);
    }
    this.#parts.watcher.caughtUp?.(false);
    this.#settleReady(false);
  }

  #passIfNew(key: string, value: StoredValue): void {
    if (this.#known.get(key) !== versionOf(value)) this.#pass(key, value);
  }

  #pass(key: string, value: StoredValue): void {
    this.#known.set(key, versionOf(value));
    this.#parts.watcher.stored(key, value.impulse, new Date(value.storedAtMs), value.entry);
  }

  #passDeletion(key: string, isWithdrawal = true): void {
    this.#known.delete(key);
    this.#parts.watcher.deleted(key, isWithdrawal);
  }

  #settleReady(isComplete: boolean): void {
    this.#resolveReady?.(isComplete);
    this.#resolveReady = undefined;
    this.#readyTimeout.set(undefined);
  }

  close(): void {
    this.#stop();
    this.#settleReady(false);
    this.#parts.closed();
  }
}

/** Identifies an entry. Sequence numbers do not, because they restart in a recreated bucket. */
function versionOf({ impulse: { label }, storedAtMs }: StoredValue): string {
  return label ? `${label.originHigh} ${label.originLow} ${label.sequence}` : `${storedAtMs}`;
}
