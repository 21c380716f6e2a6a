import { type Change, recordBytes } from "./log-format.ts";
import type { LoggedValue } from "./value-log.ts";

/** The current values of a log, in memory. */
export class ValueTable {
  readonly topics: Map<string, Map<string, LoggedValue>> = new Map();
  /** The total length of the values' records. */
  bytes = 0;

  get(topic: string, key: string): LoggedValue | undefined {
    return this.topics.get(topic)?.get(key);
  }

  values(): LoggedValue[] {
    const all: LoggedValue[] = [];
    for (const values of this.topics.values()) for (const value of values.values()) all.push(value);
    return all;
  }

  apply(change: Change): void {
    const { topic, key } = change;
    let values = this.topics.get(topic);
    const previous = values?.get(key);
    if (previous !== undefined) this.bytes -= recordBytes(previous);
    if ("payload" in change) {
      if (values === undefined) {
        values = new Map();
        this.topics.set(topic, values);
      }
      values.set(key, change);
      this.bytes += recordBytes(change);
    } else if (values?.delete(key) && values.size === 0) {
      this.topics.delete(topic);
    }
  }
}
