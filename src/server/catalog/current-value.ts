/**
 * A replica holds payloads, so it takes every value for usable. This applies the rules of `decideKey`
 * that depend on a reader's type, for HTTP, clients and the console alike.
 */
import { ageMsOf, type SourceEntry, type StaleReason } from "../../core/state.ts";
import { earlierOf } from "../../protocol/kept/key-decision.ts";
import type { Doubts, SchemaDoubt } from "../../protocol/kept/viewed-value.ts";
import type { Reading } from "./verdicts.ts";

/** A value from a bucket or a broker has no doubts. */
type Entry = SourceEntry<Uint8Array> & { readonly doubts?: Doubts };

/** One sender's value of a key. A replica changes its entries in place, so this records their status. */
export class Candidate {
  readonly entry: Entry;
  /** Whether the replica has chosen it. That choice also weighs the values of buckets and brokers. */
  readonly isPreferred: boolean;
  readonly hasLiveSender: boolean;
  /** What the reader's type has against it. `refused` is a mismatch that it does not take. */
  doubt: SchemaDoubt | "refused" | "unreadable" | undefined;
  stale: Entry["stale"];

  constructor(entry: Entry, isPreferred: boolean) {
    this.entry = entry;
    this.isPreferred = isPreferred;
    this.hasLiveSender = entry.doubts ? entry.doubts.sender === undefined : !entry.isStale;
    this.stale = entry.stale;
  }

  /** By the wall clock. */
  get sentMs(): number {
    return Date.now() - (ageMsOf(this.entry) ?? 0);
  }
}

/** What the rules need of a value. The console's history has no entries. */
export type ValueStatus = Omit<Candidate, "entry">;

/** @param isLate See `Verdicts.isLate`. */
export function doubtOf({ payload, incident }: Reading, isLate: boolean): Candidate["doubt"] {
  if (payload === undefined) return incident?.kind === "schema-mismatch" ? "refused" : "unreadable";
  return isLate ? "delayed" : undefined;
}

/**
 * Updates each `stale` by the doubts, and chooses the value that counts.
 * @param all The values of a key, oldest first.
 * @returns Undefined if none is usable.
 */
export function decideCurrent<C extends ValueStatus>(all: readonly C[]): C | undefined {
  let preferred: C | undefined;
  let byNewer: Entry["stale"];
  for (const each of all.toReversed()) {
    const { doubt, stale: before } = each;
    each.stale = doubt
      ? stalenessOf(doubt === "refused" ? "mismatch" : doubt, each)
      : earlierOf(before, byNewer);
    if (each.isPreferred && each.stale === before) preferred = each;
    if (!isUsable(each)) byNewer = stalenessOf("unreadable", each);
    else if (doubt === "mismatch" && each.hasLiveSender) byNewer = stalenessOf("replaced", each);
  }
  return preferred ?? all.findLast(({ stale }) => stale === undefined) ?? all.findLast(isUsable);
}

function isUsable({ doubt }: ValueStatus): boolean {
  return doubt !== "unreadable" && doubt !== "refused";
}

/** The reason has applied since `cause` was sent. */
function stalenessOf(reason: StaleReason, cause: ValueStatus): Entry["stale"] {
  return { reason, sinceMs: cause.sentMs };
}
