/** A store for durable values that lives in memory, for tests in virtual time. */
import type { Store } from "../../src/plexus/kept/store.ts";
import { DurableValues } from "../../src/store/durable-values.ts";
import type { Change } from "../../src/store/log-format.ts";
import { ValueTable } from "../../src/store/value-table.ts";

export function memoryStore(table = new ValueTable()): Store & { copy(): Store } {
  const done = Promise.resolve();
  const apply = (change: Change): Promise<void> => {
    table.apply(change);
    return done;
  };
  const log = {
    path: "memory",
    topics: table.topics,
    put: apply,
    delete: (topic: string, key: string) => apply({ topic, key }),
    flush: () => done,
    close: () => done,
  };
  return {
    location: log.path,
    open: (host) => new DurableValues(log, host),
    copy: () => {
      const copy = new ValueTable();
      for (const value of table.values()) copy.apply(value);
      return memoryStore(copy);
    },
  };
}
