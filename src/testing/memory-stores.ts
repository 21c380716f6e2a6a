/** Keeps the durable values of a test's programs in memory. */

import type { Store } from "../plexus/kept/store.ts";
import { DurableValues } from "../store/durable-values.ts";
import type { ValueLog } from "../store/value-log.ts";
import { ValueTable } from "../store/value-table.ts";

/** What the programs of one name have stored. The last write of each key wins. */
interface SharedValues {
  readonly table: ValueTable;
  /** The closed programs that none has replaced yet. */
  closedCount: number;
}

export class MemoryStores {
  readonly #byName = new Map<string | undefined, SharedValues>();

  /** A store that continues that of a closed program with this name, if there is one. */
  of(name: string | undefined): Store {
    const location = `the test store of ${name ?? "a program"}`;
    return { location, open: (host) => new DurableValues(this.#openLog(name, location), host) };
  }

  #openLog(name: string | undefined, path: string): ValueLog {
    const shared = this.#byName.get(name) ?? { table: new ValueTable(), closedCount: 0 };
    if (name !== undefined) this.#byName.set(name, shared);
    const table = new ValueTable();
    // An additional replica starts empty, or it would publish the values of the running ones.
    if (shared.closedCount > 0) {
      shared.closedCount -= 1;
      for (const value of shared.table.values()) table.apply(value);
    }
    const apply: ValueTable["apply"] = (change) => {
      table.apply(change);
      shared.table.apply(change);
    };
    const put: ValueLog["put"] = async (value) => {
      const has = ({ topics }: ValueTable): boolean =>
        topics.get(value.topic)?.get(value.key)?.payload === value.payload;
      // A program also stores the mark that another has replaced its value, which is no new write.
      if (has(table) && !has(shared.table)) table.apply(value);
      else apply(value);
    };
    return {
      path,
      topics: table.topics,
      put,
      delete: async (topic, key) => apply({ topic, key }),
      flush: async () => {},
      close: async () => {
        shared.closedCount += 1;
      },
    };
  }
}
