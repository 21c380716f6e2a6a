/**
 * Brings the servers of a plexus up to date with its store, which may have changed while they were
 * unreachable or not attached. A newer value of another sender stays on the server.
 */
import type { Impulse } from "../core/impulse.ts";
import type { ServerStore, StoreWatch } from "../core/server-store.ts";
import type { StoreHost } from "../plexus/kept/store.ts";
import { decodeFields, encodeFields } from "../protocol/compact/fields.ts";
import { versionOf } from "../protocol/kept/version.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { LoggedValue, ValueLog } from "./value-log.ts";

/** No topic of a program begins with this. Under it, the log has the store's own records. */
export const ownPrefix = "$plexo.";
/**
 * Followed by a topic. Has a note for each key that a server may have. After a withdrawal, the note has
 * the version of the withdrawn value, and stays until the servers have confirmed the deletion.
 */
const notePrefix = `${ownPrefix}unconfirmed.`;
const nothing = new Uint8Array(0);

export class ServerSync {
  /** A promise while a server is being read. It does not wait long for one that is unreachable. */
  syncing: Wait;
  readonly #log: ValueLog;
  readonly #host: StoreHost;
  readonly #write: (record: LoggedValue) => void;
  readonly #topicsByServer = new WeakMap<ServerStore, Set<string>>();
  readonly #watches = new Set<StoreWatch>();

  /** @param write Adds a record to the log, and reports a failure. */
  constructor(log: ValueLog, host: StoreHost, write: (record: LoggedValue) => void) {
    this.#log = log;
    this.#host = host;
    this.#write = write;
  }

  note(topic: string, key: string): void {
    // The note of an earlier withdrawal is replaced, so that its confirmation does not remove this one.
    if (this.#noteOf(topic, key)?.fields.length === 0) return;
    this.#write({ topic: notePrefix + topic, key, payload: nothing, fields: nothing });
  }

  noteWithdrawal(topic: string, key: string, deletions: readonly Promise<void>[]): void {
    const value = this.#log.topics.get(topic)?.get(key);
    if (deletions.length === 0 && !(value && this.#noteOf(topic, key))) return;
    // With a server attached, the withdrawal is also meant for the values of other senders.
    const version = deletions.length > 0 ? Date.now() * 1_000 : 0;
    const fields = encodeFields({ version: Math.max(version, versionIn(value) ?? 0) });
    this.#write({ topic: notePrefix + topic, key, payload: nothing, fields });
    if (deletions.length > 0) this.#removeNoteAfter(topic, key, Promise.all(deletions));
  }

  #noteOf(topic: string, key: string): LoggedValue | undefined {
    return this.#log.topics.get(notePrefix + topic)?.get(key);
  }

  #removeNoteAfter(topic: string, key: string, confirmation: Promise<unknown> | undefined): void {
    const note = this.#noteOf(topic, key);
    const remove = (): void => {
      // If this fails, the next run merely compares the key again.
      if (note && this.#noteOf(topic, key) === note) void this.#log.delete(note.topic, key);
    };
    Promise.resolve(confirmation).then(remove, () => {});
  }

  /** Compares each topic with the servers that have not been compared yet. */
  start(): void {
    for (const name of this.#log.topics.keys()) {
      const topic = name.startsWith(notePrefix) ? name.slice(notePrefix.length) : name;
      for (const server of topic.startsWith(ownPrefix) ? [] : this.#host.serversOf(topic)) {
        const topics = this.#topicsByServer.get(server) ?? new Set();
        if (!topics.has(topic) && this.#keysOf(topic).size > 0) this.#read(server, topic);
        this.#topicsByServer.set(server, topics.add(topic));
      }
    }
  }

  /** The keys that servers may see. The messages of an encrypted type do not carry theirs. */
  #keysOf(topic: string): Set<string> {
    const keys = new Set(this.#log.topics.get(notePrefix + topic)?.keys());
    for (const { key, fields } of this.#log.topics.get(topic)?.values() ?? [])
      if (key === (decodeFields(fields).key ?? "")) keys.add(key);
    return keys;
  }

  #read(server: ServerStore, topic: string): void {
    const versions = new Map<string, number>();
    const stored = (key: string, impulse: Impulse | undefined, at: Date): void => {
      const version = (impulse && versionOf(impulse)) ?? at.getTime() * 1_000;
      versions.set(key, Math.max(version, versions.get(key) ?? 0));
    };
    const watch = server.watch(topic, {
      stored,
      skipped: (key, impulse, at) => {
        // The watch does not limit the number of these.
        if (this.#noteOf(topic, key) || this.#log.topics.get(topic)?.has(key))
          stored(key, impulse, at);
      },
      deleted: (key) => versions.delete(key),
      caughtUp: (isReadable) => {
        // The server may have newer values, so nothing is written until it delivers them.
        if (!isReadable) return;
        watch.close();
        if (!this.#watches.delete(watch)) return;
        for (const key of this.#keysOf(topic)) this.#sync(server, topic, key, versions.get(key));
      },
    });
    this.#watches.add(watch);
    const ended = (): void => {
      if (this.syncing === syncing) this.syncing = undefined;
    };
    const syncing = Promise.all([this.syncing, watch.ready]).then(ended);
    this.syncing = syncing;
  }

  /** @param theirs The version on the server; undefined if it has no value. */
  #sync(server: ServerStore, topic: string, key: string, theirs: number | undefined): void {
    const message = this.#host.messageOf(topic, key);
    if (message !== undefined) {
      const ours = versionOf(message) ?? 1;
      this.note(topic, key);
      if (theirs === undefined || theirs < ours) void server.put(topic, key, message);
      else if (theirs > ours) this.#host.replaced(topic, key);
    } else if (this.#log.topics.get(topic)?.has(key) !== true) {
      const withdrawn = versionIn(this.#noteOf(topic, key)) ?? Number.POSITIVE_INFINITY;
      const isOutdated = theirs !== undefined && theirs <= withdrawn;
      this.#removeNoteAfter(topic, key, isOutdated ? server.delete(topic, key) : undefined);
    }
  }

  close(): void {
    for (const watch of this.#watches) watch.close();
    this.#watches.clear();
  }
}

function versionIn(record: LoggedValue | undefined): number | undefined {
  return record?.fields.length ? versionOf(decodeFields(record.fields)) : undefined;
}
