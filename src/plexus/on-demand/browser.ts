/** Replaces `node.ts` in pages, where an import can fall into an outage. */

import { importRetrying } from "../../io/import-retrying.ts";
import type * as all from "./all.ts";

let loading: Promise<typeof all> | undefined;

/** One chunk, because a browser never retries the imports of a chunk. */
function importAll(): Promise<typeof all> {
  loading ??= importRetrying(() => import("./all.ts"), "control");
  return loading;
}

export const importControl = async (): Promise<typeof all.control> => (await importAll()).control;

export const importRequests = async (): Promise<typeof all.requests> =>
  (await importAll()).requests;

/** The page has just loaded, so the network works now, and its files are still deployed. */
export function prefetch(): void {
  importAll().catch(() => {});
}
