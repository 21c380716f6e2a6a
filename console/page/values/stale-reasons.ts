/** Why a value is stale, in words for an operator. */
import type { StaleReason } from "plexo";

/** Both follow the sender's name. `short` has to fit into a plot. */
export const staleReasons: Record<StaleReason, { readonly short: string; readonly long: string }> =
  {
    closed: { short: "closed", long: "closed" },
    "connection-lost": { short: "disconnected", long: "lost its connection" },
    silent: { short: "fell silent", long: "fell silent without closing" },
    delayed: { short: "is delayed", long: "is heard only with a delay of several seconds" },
    expired: { short: "sent no update", long: "did not update it in time" },
    // `markStale` is for a gateway whose device has failed. It carries no reason of its own.
    marked: { short: "lost the source", long: "reported its device or source as unavailable" },
    replaced: { short: "was overruled", long: "has an older value than another sender had" },
    unreadable: { short: "sent a bad update", long: "sent an update that is not valid" },
    mismatch: { short: "has another schema", long: "sent it with a schema of another meaning" },
    missed: { short: "sent a lost update", long: "made a later change that has not arrived" },
    restored: { short: "has no update", long: "has not updated it since it was stored" },
  };
