/** Keeps the durable values of a test's programs in memory. */

import type { Store } from "../plexus/kept/store.ts";
import { DurableValues } from "../store/durable-values.ts";
import type { ValueLog } from "../store/value-log.ts";
import { ValueTable } from "../store/value-table.ts";

export class MemoryStores {
  /** The values that closed programs have left, by name. Replicas share a name, but not a store. */
  readonly #left = new Map<string, ValueTable[]>();

  /** A store that continues that of a closed program with this name, if there is one. */
  of(name: string | undefined): Store {
    const location = `the test store of ${name ?? "a program"}`;
    return { location, open: (host) => new DurableValues(this.#openLog(name, location), host) };
  }

  #openLog(name: string | undefined, path: string): ValueLog {
    const left = name === undefined ? [] : (this.#left.get(name) ?? []);
    if (name !== undefined) this.#left.set(name, left);
    const table = left.shift() ?? new ValueTable();
    return {
      path,
      topics: table.topics,
      put: async (value) => table.apply(value),
      delete: async (topic, key) => table.apply({ topic, key }),
      flush: async () => {},
      close: async () => {
        if (table.topics.size > 0) left.push(table);
      },
    };
  }
}
