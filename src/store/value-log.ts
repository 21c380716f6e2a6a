/** The interface between the durable values of a plexus and the file that holds them. */

/** The last message of a key. The log treats `payload` and `fields` as opaque, and immutable. */
export interface LoggedValue {
  readonly topic: string;
  readonly key: string;
  readonly payload: Uint8Array;
  /** The message's metadata, encoded by `encodeFields`. */
  readonly fields: Uint8Array;
}

/**
 * The changes of one event-loop tick share one `fsync`. A change that could not be written rejects
 * its promise, which the caller need not handle, and is written with the next change or `flush`.
 */
export interface ValueLog {
  /** The path of the file, for messages. */
  readonly path: string;
  /** The current values by topic and key, including changes that are not on disk yet. */
  readonly topics: ReadonlyMap<string, ReadonlyMap<string, LoggedValue>>;
  /** Resolves when this value, or a later change to its key, is on disk. */
  put(value: LoggedValue): Promise<void>;
  /** Resolves when the deletion, or a later change to the key, is on disk. */
  delete(topic: string, key: string): Promise<void>;
  /** Resolves when all changes so far are on disk. */
  flush(): Promise<void>;
  /** Flushes, and releases the file even if that fails. With nothing to write, it releases it at once. */
  close(): Promise<void>;
}
