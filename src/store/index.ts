/**
 * `plexo/store`: keeps the values of `durable` neurons in a file, so that they survive a restart.
 * @module
 */

import { absolutePathOf } from "../io/durable-file.ts";
import type { Store } from "../plexus/kept/store.ts";
import { wrongArgument } from "../util/checks/arguments.ts";
import { DurableValues } from "./durable-values.ts";
import { openFileLog } from "./file-log.ts";

/**
 * Returns a store for the `store` option of a plexus. The plexus creates the directory if needed,
 * locks it until it closes, and restores its values before the constructor returns.
 *
 * ```ts
 * const plexus = new Plexus({ store: fileStore("./state") });
 * await plexus.transmit(SetPoint, { tank: "A", celsius: 12 }); // on disk when this resolves
 * ```
 * @param directory A path or a `file:` URL. Each plexus needs a directory of its own.
 * @throws {UsageError} if it is neither.
 */
export function fileStore(directory: string | URL): Store {
  const isUrl = directory instanceof URL && directory.protocol === "file:";
  if (!isUrl && (typeof directory !== "string" || directory === "")) {
    throw wrongArgument("the directory given to fileStore", directory, 'a path, such as "./state"');
  }
  const location = absolutePathOf(directory);
  return {
    location,
    open: (host) => {
      const log = openFileLog(location, (error) => host.report("the store has a problem", error));
      return new DurableValues(log, host);
    },
  };
}
