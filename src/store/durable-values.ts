/** Restores the durable values of a plexus from a log, and writes their changes to it. */
import { StoreError, UsageError } from "../errors.ts";
import { Impulse } from "../impulse.ts";
import type { Neuron } from "../neuron.ts";
import type { OpenStore, StoredMessage, StoreHost } from "../plexus/kept/store.ts";
import { decodeFields, encodeFields } from "../protocol/compact/fields.ts";
import { because } from "../text/failure-reason.ts";
import type { LoggedValue, ValueLog } from "./value-log.ts";

export class DurableValues implements OpenStore {
  readonly #log: ValueLog;
  readonly #host: StoreHost;
  /** The restored topics whose neuron is not known yet. */
  readonly #unchecked = new Set<string>();
  /** The last write that is watched for a failure. The changes of one tick share it. */
  #watched: Promise<void> | undefined;
  #lastFailure: unknown;

  /** @throws {StoreError} if the values do not fit into the plexus. The log is then closed. */
  constructor(log: ValueLog, host: StoreHost) {
    this.#log = log;
    this.#host = host;
    try {
      for (const [topic, values] of log.topics) {
        if (!host.carries(topic)) continue;
        this.#unchecked.add(topic);
        for (const value of values.values()) this.#restore(value);
      }
    } catch (cause) {
      log.close().catch(() => {});
      const message = because(`the values in ${log.path} cannot be restored`, cause);
      throw new StoreError(message, { cause, details: { path: log.path } });
    }
  }

  #restore(value: LoggedValue): void {
    const nowMs = Date.now();
    const { sentAtMs = nowMs } = decodeFields(value.fields);
    // A board without a real-time clock may start in the past.
    this.#host.restore(value.topic, value.key, value, Math.max(0, nowMs - sentAtMs));
  }

  put(topic: string, key: string, { payload, fields }: StoredMessage, id: string): Promise<void> {
    const withId = encodeFields({ ...decodeFields(fields), durableId: id });
    return this.#watch(this.#log.put({ topic, key, payload, fields: withId }));
  }

  delete(topic: string, key: string): void {
    if (this.#log.topics.get(topic)?.has(key)) void this.#watch(this.#log.delete(topic, key));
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

  check(neuron: Neuron): void {
    const { name: topic } = neuron;
    if (!this.#unchecked.delete(topic)) return;
    for (const value of [...(this.#log.topics.get(topic)?.values() ?? [])]) {
      try {
        // A copy, because a codec may modify the bytes.
        const decoded = Impulse.ofBytes(neuron, new Uint8Array(value.payload)).valueBy(neuron);
        const key = neuron.keyOfReceived(decoded, value.key);
        if (key !== value.key) this.#move(value, key, neuron);
      } catch (cause) {
        this.#host.remove(topic, value.key);
        const which = value.key === "" ? "" : ` with the key ${JSON.stringify(value.key)}`;
        const what = `the value${which} in ${this.#log.path} does not fit its neuron, and stays there until it is replaced or withdrawn`;
        this.#host.report(what, cause, topic);
      }
    }
  }

  /** Stores a value under the key that a changed `keep` gives it. @throws if that key is taken. */
  #move(value: LoggedValue, key: string, { hasKeys }: Neuron): void {
    const { topic } = value;
    if (this.#log.topics.get(topic)?.has(key)) {
      throw new UsageError(
        `keep gives it the key ${JSON.stringify(key)}, which another value has`,
        {
          details: { topic, key },
        },
      );
    }
    const fields = decodeFields(value.fields);
    const sentKey = hasKeys && fields.key !== undefined ? key : undefined;
    const moved = { ...value, key, fields: encodeFields({ ...fields, key: sentKey }) };
    this.#host.remove(topic, value.key);
    this.#restore(moved);
    void this.#watch(this.#log.put(moved));
    this.delete(topic, value.key);
  }

  flush(): Promise<void> {
    return this.#log.flush();
  }

  close(): Promise<void> {
    return this.#log.close();
  }
}
