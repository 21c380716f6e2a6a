/** Restores the durable values of a plexus from a log, and writes their changes to it. */

import type { Neuron } from "../core/neuron.ts";
import { randomUint32 } from "../io/entropy.ts";
import type { OpenStore, StoredMessage, StoreHost } from "../plexus/kept/store.ts";
import { decodeFields, encodeFields } from "../protocol/compact/fields.ts";
import { StoreError } from "../util/errors.ts";
import { because } from "../util/text/failure-reason.ts";
import { planMigration } from "./migration.ts";
import type { LoggedValue, ValueLog } from "./value-log.ts";

/** No topic of a program begins with this. Under it, the log has the store's own records. */
const ownPrefix = "$plexo.";
/** The key of its only record is the store's id. */
const idTopic = `${ownPrefix}store`;
/** Followed by a topic. Has a record for each key whose last change a server has not confirmed. */
const unconfirmedPrefix = `${ownPrefix}unconfirmed.`;
const empty = { payload: new Uint8Array(0), fields: new Uint8Array(0) };

export class DurableValues implements OpenStore {
  readonly id: string;
  readonly #log: ValueLog;
  readonly #host: StoreHost;
  /** The restored topics whose neuron is not known yet. */
  readonly #unchecked = new Set<string>();
  /** By topic and key: older records that a changed `keep` maps to the same key. */
  readonly #shadowed = new Map<string, Map<string, readonly LoggedValue[]>>();
  /** The last write that is watched for a failure. The changes of one tick share it. */
  #watched: Promise<void> | undefined;
  #lastFailure: unknown;

  constructor(log: ValueLog, host: StoreHost) {
    this.#log = log;
    this.#host = host;
    const hex = (): string => randomUint32().toString(16).padStart(8, "0");
    const [id = hex() + hex()] = log.topics.get(idTopic)?.keys() ?? [];
    this.id = id;
  }

  restore(): void {
    try {
      for (const [topic, values] of this.#log.topics) {
        if (topic.startsWith(ownPrefix) || !this.#host.carries(topic)) continue;
        this.#unchecked.add(topic);
        for (const value of values.values()) this.#restore(value);
      }
    } catch (cause) {
      const { path } = this.#log;
      const message = because(`the values in ${path} cannot be restored`, cause);
      throw new StoreError(message, { cause, details: { path } });
    }
  }

  #restore(value: LoggedValue): void {
    const nowMs = Date.now();
    const { sentAtMs = nowMs } = decodeFields(value.fields);
    // A board without a real-time clock may start in the past.
    this.#host.restore(value.topic, value.key, value, Math.max(0, nowMs - sentAtMs));
  }

  put(topic: string, key: string, { payload, fields }: StoredMessage, id: string): Promise<void> {
    if (!this.#log.topics.has(idTopic))
      void this.#log.put({ topic: idTopic, key: this.id, ...empty });
    const withId = encodeFields({ ...decodeFields(fields), durableId: id });
    const write = this.#watch(this.#log.put({ topic, key, payload, fields: withId }));
    this.#deleteShadowed(topic, key);
    return write;
  }

  delete(topic: string, key: string): void {
    // First, so that a crash in between cannot uncover an older value.
    this.#deleteShadowed(topic, key);
    if (this.#get(topic, key) !== undefined) void this.#watch(this.#log.delete(topic, key));
  }

  #deleteShadowed(topic: string, key: string): void {
    const byKey = this.#shadowed.get(topic);
    for (const old of byKey?.get(key) ?? []) {
      if (this.#get(topic, old.key) === old) void this.#watch(this.#log.delete(topic, old.key));
    }
    byKey?.delete(key);
  }

  #get(topic: string, key: string): LoggedValue | undefined {
    return this.#log.topics.get(topic)?.get(key);
  }

  #watch(write: Promise<void>): Promise<void> {
    if (write === this.#watched) return write;
    this.#watched = write;
    write.catch((cause: unknown) => {
      if (cause === this.#lastFailure) return;
      this.#lastFailure = cause;
      this.#host.report("a change to a durable value is not stored yet", cause);
    });
    return write;
  }

  noteUntilConfirmed(topic: string, key: string, confirmation: Promise<void>): void {
    const note = { topic: unconfirmedPrefix + topic, key, ...empty };
    void this.#watch(this.#log.put(note));
    const remove = (): void => {
      // If this fails, the next run merely sends the change again.
      if (this.#get(note.topic, key) === note) void this.#log.delete(note.topic, key);
    };
    confirmation.then(remove, () => {});
  }

  unconfirmed(): (readonly [topic: string, key: string])[] {
    return [...this.#log.topics].flatMap(([name, notes]) => {
      if (!name.startsWith(unconfirmedPrefix)) return [];
      return Array.from(
        notes.keys(),
        (key) => [name.slice(unconfirmedPrefix.length), key] as const,
      );
    });
  }

  check(neuron: Neuron): void {
    const { name: topic } = neuron;
    if (!this.#unchecked.delete(topic)) return;
    const values = [...(this.#log.topics.get(topic)?.values() ?? [])];
    const { misfits, moves, shadowed } = planMigration(neuron, values);
    const retire = (value: LoggedValue, problem: string, cause: unknown): void => {
      this.#host.remove(topic, value.key);
      const which = value.key === "" ? "" : ` with the key ${JSON.stringify(value.key)}`;
      const what = `the value${which} in ${this.#log.path} ${problem}, and stays there until it is replaced or withdrawn`;
      this.#host.report(what, cause, topic);
    };
    for (const { value, cause } of misfits) retire(value, "does not fit its neuron", cause);
    for (const [key, older] of shadowed) {
      const cause = new StoreError(`keep gives a newer value the same key, ${JSON.stringify(key)}`);
      for (const value of older) retire(value, "is not used", cause);
    }
    this.#shadowed.set(topic, shadowed);
    for (const { from } of moves) this.#host.remove(topic, from.key);
    for (const { to } of moves) {
      this.#restore(to);
      void this.#watch(this.#log.put(to));
    }
    for (const { from } of moves) {
      if (this.#get(topic, from.key) === from) void this.#watch(this.#log.delete(topic, from.key));
    }
  }

  flush(): Promise<void> {
    return this.#log.flush();
  }

  close(): Promise<void> {
    return this.#log.close();
  }
}
