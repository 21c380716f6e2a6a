/**
 * Migrates the records that plexo 0.10 and earlier have stored in the entry of the programs.
 *
 * Such a record counts as the site's entry while that has no higher version. A server copies it to the site's
 * entry, where no program overwrites it. Once the site has a later change, a marker replaces the old record.
 * Each step is one conditional write, so servers may be killed or race, and any of them continues.
 */
import type { ServerEntry } from "../../../core/server-store.ts";
import { BackOff } from "../../../io/back-off.ts";
import { background } from "../../../io/clock.ts";
import { siteSuffix } from "../../../protocol/nats-bucket.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { loadNats } from "../load-library.ts";
import { isServerError, wrongLastSequence } from "../server-errors.ts";
import { type Bucket, isRefusal, retryDelays } from "./bucket.ts";
import {
  deleteMarkerLine,
  impulseOf,
  recordLinesOf,
  type StoredMessage,
  siteEntryOf,
  withdrawalLinesOf,
} from "./entry.ts";

interface OldRecord {
  readonly message: StoredMessage;
  readonly entry: ServerEntry;
}

/** Twice the keys of a state, because deleted keys count too. */
const keysMax = 200_000;
/** How many keys migrate at once. */
const migrationsMax = 16;

/** Serves one read of a topic, and the changes that follow it. */
export class OldRecords {
  readonly #bucket: Bucket;
  readonly #topic: string;
  /** By key, the version of the site's own entry. */
  readonly #versions = new Map<string, number>();
  readonly #records = new Map<string, OldRecord>();
  /** The keys whose migration may have a next step. */
  readonly #due = new Set<string>();
  #runningCount = 0;
  #isMigrating = false;

  constructor(bucket: Bucket, topic: string) {
    this.#bucket = bucket;
    this.#topic = topic;
  }

  /** Call it for each change of the site. @returns False if the key's other entry takes precedence. */
  accepts(key: string, message: StoredMessage, entry: ServerEntry): boolean {
    const isOld = !message.subject.endsWith(siteSuffix);
    if (isOld) evictOldest(this.#records.set(key, { message, entry }), keysMax);
    else evictOldest(this.#versions.set(key, entry.version), keysMax);
    const old = this.#records.get(key);
    if (old === undefined) return true;
    this.#due.add(key);
    this.#startMigrations();
    return isOld === old.entry.version > (this.#versions.get(key) ?? -1);
  }

  /** Call it when the existing entries have been read. */
  migrate(): void {
    this.#isMigrating = true;
    this.#startMigrations();
  }

  stop(): void {
    this.#isMigrating = false;
  }

  #startMigrations(): void {
    for (const key of this.#due) {
      if (!this.#isMigrating || this.#runningCount >= migrationsMax) return;
      this.#due.delete(key);
      this.#runningCount += 1;
      void this.#migrate(key).then(() => {
        this.#runningCount -= 1;
        this.#startMigrations();
      });
    }
  }

  /** Never rejects. */
  async #migrate(key: string): Promise<void> {
    const backOff = new BackOff(retryDelays);
    while (this.#isMigrating) {
      try {
        return await this.#step(key);
      } catch (cause) {
        if (!isServerError(cause, wrongLastSequence) && isRefusal(cause)) return this.#fail(cause);
        await new Promise<void>((resolve) => background.startTimer(backOff.next(), resolve));
      }
    }
  }

  async #step(key: string): Promise<void> {
    const old = this.#records.get(key);
    const version = this.#versions.get(key) ?? -1;
    if (old === undefined || old.entry.version === version) return;
    if (old.entry.version > version) return await this.#copy(old);
    if (old.entry.impulse !== undefined) await this.#replaceWithMarker(old);
    if (this.#records.get(key) === old) this.#records.delete(key);
  }

  async #copy({ message, entry }: OldRecord): Promise<void> {
    const subject = message.subject + siteSuffix;
    const last = await this.#bucket.lastOf(subject);
    const present = last && siteEntryOf(last, impulseOf(this.#topic, last));
    if (present !== undefined && present.version >= entry.version) return;
    const ofValue = [...(message.headers ?? [])]
      .filter(([name]) => !name.startsWith("Nats-"))
      .map(([name, [value]]) => `${name}: ${value}`);
    const lines = [...(entry.impulse ? ofValue : [deleteMarkerLine]), ...recordLinesOf(entry)];
    await this.#write(subject, lines, entry.impulse?.bytes, last?.sequence ?? 0);
  }

  async #replaceWithMarker({ message: { subject, sequence } }: OldRecord): Promise<void> {
    // No value has this version, so the marker deletes none from a program's file.
    const lines = [deleteMarkerLine, ...withdrawalLinesOf({ version: 0, onlyVersion: 0 })];
    try {
      await this.#write(subject, lines, undefined, sequence);
    } catch (cause) {
      // Another server or a program has replaced it.
      if (!isServerError(cause, wrongLastSequence)) throw cause;
    }
  }

  /** @param lines A later header replaces an earlier one of its name. */
  async #write(
    subject: string,
    lines: readonly string[],
    payload: Uint8Array | undefined,
    lastSubjectSequence: number,
  ): Promise<void> {
    const bucket = this.#bucket;
    const { manager } = await bucket.open();
    if (!this.#isMigrating) return;
    const headers = loadNats().headers();
    for (const line of lines) {
      const end = line.indexOf(": ");
      headers.set(line.slice(0, end), line.slice(end + 2));
    }
    const target = bucket.publishSubjectOf(subject.slice(bucket.subjectOf("").length));
    await manager
      .jetstream()
      .publish(target, payload, { headers, expect: { lastSubjectSequence } });
  }

  #fail(cause: unknown): void {
    const topic = this.#topic;
    const what = `has a setting of ${topic} that this server cannot migrate, so a program's value would overwrite it`;
    this.#bucket.report(`migrate ${topic}`, this.#bucket.errorOf(what, cause, topic), topic);
  }
}
