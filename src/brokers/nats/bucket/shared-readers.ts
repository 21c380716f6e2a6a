/**
 * Lets all watches of a topic share one consumer.
 *
 * It stores no entries, because a copy would miss those that expire or are purged. A late watch reads
 * the existing entries through a second consumer, and moves to the first once it has read as far.
 *
 * If the topic's newest entry has expired or was purged, the second consumer stays until the next
 * change.
 */
import { obtain } from "../../../util/collections/obtain.ts";
import type { Bucket } from "./bucket.ts";
import type { StoredMessage } from "./entry.ts";
import { BucketReader, type ReaderOwner } from "./reader.ts";

export interface ReaderUser extends ReaderOwner {
  /** It waits for an earlier read of its topic, which has just got an entry. */
  progressed(): void;
}

interface Group {
  readonly reader: BucketReader;
  /** Each with the sequence number up to which another reader has given it the entries. */
  readonly users: Map<ReaderUser, number>;
  lastSequence: number;
  isCaughtUp: boolean;
}

interface TopicReaders {
  readonly name: string;
  /** Oldest first. At most one is not caught up. */
  readonly groups: Set<Group>;
  /** The users of the next group. */
  readonly waiting: Set<ReaderUser>;
}

export class SharedReaders {
  readonly #bucket: Bucket;
  readonly #Reader: typeof BucketReader;
  readonly #topics = new Map<string, TopicReaders>();
  /** The readers that were closed without a connection, so that their consumers still exist. */
  readonly #abandoned: BucketReader[] = [];

  /** @param Reader Tests replace it. */
  constructor(bucket: Bucket, Reader: typeof BucketReader = BucketReader) {
    this.#Reader = Reader;
    this.#bucket = bucket;
  }

  /** Calls the user as its own `BucketReader` would. Call it only while the bucket `isUsable`. */
  join(name: string, user: ReaderUser): void {
    // Otherwise an unstable connection would pile up consumers.
    for (const reader of this.#abandoned.splice(0)) reader.deleteConsumer();
    const create = (): TopicReaders => ({ name, groups: new Set(), waiting: new Set() });
    const topic = obtain(this.#topics, name, create);
    topic.waiting.add(user);
    this.#startSoon(topic);
  }

  leave(name: string, user: ReaderUser): void {
    const topic = this.#topics.get(name);
    if (topic === undefined) return;
    topic.waiting.delete(user);
    for (const group of topic.groups) {
      if (group.users.delete(user) && group.users.size === 0) this.#end(topic, group);
    }
    if (topic.groups.size === 0 && topic.waiting.size === 0) this.#topics.delete(name);
  }

  /** See `BucketReader.denied`. */
  denied(subject: string, cause: unknown): void {
    for (const { groups } of this.#topics.values()) {
      for (const { reader } of groups) reader.denied(subject, cause);
    }
  }

  /** The users that join together, as after a reconnect, share their first read too. */
  #startSoon(topic: TopicReaders): void {
    queueMicrotask(() => {
      const isIdle = [...topic.groups].every(({ isCaughtUp }) => isCaughtUp);
      if (isIdle && topic.waiting.size > 0 && this.#bucket.isUsable) this.#start(topic);
    });
  }

  #start(topic: TopicReaders): void {
    const users = new Map(Array.from(topic.waiting, (user) => [user, 0]));
    topic.waiting.clear();
    const reader = new this.#Reader(this.#bucket, topic.name, "all", {
      entry: (token, message) => this.#receive(topic, group, token, message),
      caughtUp: () => {
        group.isCaughtUp = true;
        for (const user of users.keys()) user.caughtUp();
        this.#merge(topic, group);
        this.#startSoon(topic);
      },
      failed: (cause) => {
        for (const user of users.keys()) {
          this.leave(topic.name, user);
          user.failed(cause);
        }
      },
    });
    const group: Group = { reader, users, lastSequence: 0, isCaughtUp: false };
    topic.groups.add(group);
  }

  #receive(topic: TopicReaders, group: Group, token: string, message: StoredMessage): void {
    group.lastSequence = message.sequence;
    for (const [user, readUpTo] of group.users) {
      if (message.sequence > readUpTo) user.entry(token, message);
    }
    if (group.isCaughtUp) this.#merge(topic, group);
    else for (const user of topic.waiting) user.progressed();
  }

  /**
   * Moves the users to an older reader that is not ahead. They never move to a newer one, which may
   * read a recreated bucket with other sequence numbers.
   */
  #merge(topic: TopicReaders, group: Group): void {
    if (topic.groups.size === 1) return;
    const older = [...topic.groups].find((each) => each.lastSequence <= group.lastSequence);
    if (older === undefined || older === group) return;
    for (const [user, readUpTo] of group.users) {
      older.users.set(user, Math.max(readUpTo, group.lastSequence));
    }
    this.#end(topic, group);
  }

  #end(topic: TopicReaders, group: Group): void {
    topic.groups.delete(group);
    group.reader.close();
    if (!this.#bucket.isUsable) this.#abandoned.push(group.reader);
    this.#startSoon(topic);
  }
}
