/** Replaces `node.ts` in pages, where an import can fall into an outage. */

import { ignoredOptionIncident } from "../../core/incident.ts";
import { importRetrying } from "../../io/import-retrying.ts";
import type { PlexusInternals } from "../internals.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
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

/** Every page would download the code for histories, so a page that sends such a type only gets an incident. */
export function addHistory({ host }: PlexusInternals, synapse: PlexusSynapse): void {
  synapse.history = {
    hold({ source, topic }) {
      if (source !== undefined) return;
      synapse.history = undefined;
      host.report({ topic, ...ignoredOptionIncident("historyMs", "a page holds no history") });
    },
  };
}

/** Only the transports for brokers call these two. */
export const localSenderOf: undefined = undefined;
export const schemaToStore: undefined = undefined;

/** The page has just loaded, so the network works now, and its files are still deployed. */
export function prefetch(): void {
  importAll().catch(() => {});
}

/** See `util/node-transports.ts`. */
export const hasNodeTransports: boolean = false;
