/**
 * Removes old delete markers, which would otherwise accumulate when keys never repeat.
 *
 * A topic keeps its newest markers, and all recent ones, so that slow watchers still see them. It
 * always keeps the marker of the empty key, which hides the last message in the stream, and a marker of the
 * site while the key's other entry has a value. A purge record takes the place of the other markers.
 */

import { systemClock } from "../../../io/clock.ts";
import { siteSuffix, tokenOf } from "../../../protocol/nats-bucket.ts";
import { StoreError } from "../../../util/errors.ts";
import { isServerError, wrongLastSequence } from "../server-errors.ts";
import { type Bucket, isRefusal, type OpenBucket } from "./bucket.ts";
import { isMarker } from "./entry.ts";
import { PurgeRecord, purgeRecordToken } from "./purge-record.ts";
import { BucketReader } from "./reader.ts";

export interface MarkerRetention {
  /** How many markers of a topic stay, however old they are. */
  readonly count: number;
  /** How long every marker stays. Also the least time between two sweeps of a topic. */
  readonly ageMs: number;
}

export const markerRetention: MarkerRetention = { count: 1_000, ageMs: 10 * 60_000 };

interface Entry {
  readonly token: string;
  readonly sequence: number;
  readonly storedAtMs: number;
  readonly isDeleted: boolean;
}

/** A sweep considers only this many of a topic's oldest entries. */
const entriesMax = 1_000_000;
/** How many purge requests await a reply at once. */
const purgesMax = 16;

export class MarkerSweeper {
  readonly #bucket: Bucket;
  readonly #retention: MarkerRetention;
  /** When each topic was last swept. One entry for each kept type that this program withdraws. */
  readonly #sweptMs = new Map<string, number>();
  /** The sweeps run one after another. */
  #last: Promise<void> = Promise.resolve();
  /** Counts interruptions. A sweep ends when this changes. */
  #epoch = 0;
  #abortReading = (): void => {};

  constructor(bucket: Bucket, retention: MarkerRetention) {
    this.#bucket = bucket;
    this.#retention = retention;
  }

  /** Resolves when the sweeps that have been requested are over. Never rejects. */
  get idle(): Promise<void> {
    return this.#last;
  }

  markerStored(topic: string): void {
    const nowMs = systemClock.nowMs();
    const sweptMs = this.#sweptMs.get(topic) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - sweptMs < this.#retention.ageMs) return;
    this.#sweptMs.set(topic, nowMs);
    this.#last = this.#last.then(() => this.#sweep(topic).catch((why) => this.#failed(topic, why)));
  }

  /** Ends the current sweep, because its sequence numbers may now be those of another bucket. */
  interrupt(): void {
    this.#epoch += 1;
    this.#abortReading();
  }

  async #sweep(topic: string): Promise<void> {
    if (!this.#bucket.isUsable) return;
    const epoch = this.#epoch;
    const open = await this.#bucket.open();
    // Reading all entries is pointless if the whole bucket has few.
    const { state } = await open.manager.streams.info(open.name);
    if (state.messages <= this.#retention.count) return;
    const prefix = this.#bucket.entryPrefixOf(topic);
    const recordName = `${prefix}${purgeRecordToken}`;
    const query = { last_by_subj: this.#bucket.subjectOf(recordName) };
    const before = await open.manager.streams.getMessage(open.name, query);
    if (epoch !== this.#epoch) return;
    const { createdMs } = this.#bucket;
    const previous = before ? PurgeRecord.read(before.data, createdMs) : new PurgeRecord();
    const entries = await this.#read(topic);
    const lastOld = this.#lastOldMarkerIn(entries);
    if (lastOld === undefined || epoch !== this.#epoch) return;
    // A record must not cover less than the previous one, nor entries that have not been read.
    const upTo = Math.max(lastOld, previous.upTo);
    if (upTo > (entries.at(-1)?.sequence ?? 0)) return;
    const covered = entries.filter(({ sequence }) => sequence <= upTo);
    const isLive = (entry: Entry): boolean => !entry.isDeleted && !previous.hides(entry.sequence);
    const live = covered.filter(isLive).map(({ sequence }) => sequence);
    const record = new PurgeRecord(upTo, live).encode(createdMs);
    // This fails if another program has swept meanwhile.
    await open.manager.jetstream().publish(this.#bucket.publishSubjectOf(recordName), record, {
      expect: { lastSubjectSequence: before?.seq ?? 0 },
    });
    const needed = new Set([tokenOf(""), tokenOf("") + siteSuffix]);
    for (const { token } of entries.filter(isLive)) needed.add(token + siteSuffix);
    const dead = covered.filter((entry) => !isLive(entry) && !needed.has(entry.token));
    for (let at = 0; at < dead.length && epoch === this.#epoch; at += purgesMax) {
      await Promise.all(
        dead.slice(at, at + purgesMax).map((each) => this.#purge(open, prefix, each)),
      );
    }
  }

  async #purge({ manager, name }: OpenBucket, prefix: string, entry: Entry): Promise<void> {
    const filter = this.#bucket.subjectOf(`${prefix}${entry.token}`);
    // The sequence number protects a value that has replaced the marker meanwhile.
    await manager.streams.purge(name, { filter, seq: entry.sequence + 1 });
  }

  /** The sequence number of the newest marker that may be purged; undefined if there is none. */
  #lastOldMarkerIn(entries: readonly Entry[]): number | undefined {
    const { count, ageMs } = this.#retention;
    // By the server's clock, like the times of the markers.
    const nowMs = entries.at(-1)?.storedAtMs ?? 0;
    const markers = entries.filter(({ isDeleted, token }) => isDeleted && token !== tokenOf(""));
    const older = markers.slice(0, Math.max(0, markers.length - count));
    return older.findLast(({ storedAtMs }) => nowMs - storedAtMs >= ageMs)?.sequence;
  }

  /** Reads the last entry of each key, oldest first. */
  #read(topic: string): Promise<readonly Entry[]> {
    const entries = new Map<string, Entry>();
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        reader.close();
        this.#abortReading = () => {};
        resolve([...entries.values()]);
      };
      const reader = new BucketReader(this.#bucket, topic, "headers", {
        entry: (token, { sequence, storedAtMs, headers }) => {
          if (token === purgeRecordToken) return;
          entries.delete(token);
          entries.set(token, { token, sequence, storedAtMs, isDeleted: isMarker(headers) });
          if (entries.size === entriesMax) finish();
        },
        caughtUp: finish,
        failed: reject,
      });
      this.#abortReading = finish;
    });
  }

  /** The next sweep tries again. */
  #failed(topic: string, cause: unknown): void {
    // `Bucket.open` has reported its own refusal.
    const isKnown = cause instanceof StoreError || isServerError(cause, wrongLastSequence);
    if (isKnown || !isRefusal(cause)) return;
    const error = this.#bucket.errorOf(`keeps the old delete markers of ${topic}`, cause, topic);
    this.#bucket.report(`sweep ${topic}`, error, topic);
  }
}
