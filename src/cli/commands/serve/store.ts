/** Chooses the directory in which `plexo serve` stores the durable values that it publishes. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { StoreError } from "plexo";
import { fileStore } from "plexo/store";
import type { Store } from "../../../plexus/kept/store.ts";
import type { Catalog } from "../../../server/catalog/catalog.ts";
import { SentStore } from "../../../server/store/sent-store.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { withLoginHidden } from "../../connect/via.ts";
import { report, type Shell } from "../../shell.ts";
import { type ServeFlags, storeDefault } from "./flags.ts";

/** Restores the stored values, if there are any. @throws {StoreError} if `--store` cannot be used. */
export function attachStore(
  catalog: Catalog,
  urls: readonly string[],
  { store: given, port }: ServeFlags,
  shell: Shell,
): SentStore | undefined {
  const marks = [...urls.map(withLoginHidden), ...(port === 0 ? [] : [`port ${port}`])];
  const store = new SentStore(
    catalog.plexus,
    given === undefined ? defaultStore(marks) : fileStore(given),
    (topic, payload) => catalog.find(topic)?.keyOfPayload(payload),
  );
  const problem = given !== undefined || existsSync(storeDefault) ? store.open() : undefined;
  if (problem === undefined) return store;
  if (given !== undefined) throw new StoreError(problem);
  report(shell, `durable values are neither restored nor stored: ${problem}`);
  return store;
}

/**
 * Two commands may run in one folder, and start in any order. One must not publish the other's values
 * on another network, so the store is only for a command that shares a mark with its last user.
 */
function defaultStore(marks: readonly string[]): Store {
  const store = fileStore(storeDefault);
  const { location } = store;
  const path = join(location, "owner.txt");
  return {
    location,
    open(host) {
      try {
        // A power cut may leave the file empty.
        const last = existsSync(path) ? readFileSync(path, "utf8") : "";
        if (last !== "" && !last.split("\n").some((mark) => marks.includes(mark)))
          throw new StoreError(
            `${location} belongs to a plexo serve with other URLs and another port`,
          );
        const opened = store.open(host);
        try {
          if (last !== marks.join("\n")) writeFileSync(path, marks.join("\n"));
        } catch (cause) {
          host.report(`${path} cannot be written`, cause);
        }
        return opened;
      } catch (cause) {
        throw new StoreError(`${reasonOf(cause)}; choose a directory with --store`);
      }
    },
  };
}
