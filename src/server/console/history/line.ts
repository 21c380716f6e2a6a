/** What is known about one key of a type, or about one sender if the type has no keys. */
import type { Placement, StoredMessage } from "./chunk.ts";
import type { Source, StatusChange } from "./source.ts";
import type { Track } from "./track.ts";

/** The value of a line at one moment. */
export interface Reading {
  readonly source: Source;
  /** Undefined if the message has been dropped from the history. */
  readonly message: StoredMessage | undefined;
  readonly track: Track | undefined;
  /** Present if the value is stale. */
  readonly problem: Pick<StatusChange, "status" | "timeMs" | "sinceMs"> | undefined;
  readonly rank: number;
}

export class Line {
  readonly key: string | undefined;
  /** One for each sender. */
  readonly sources: Source[] = [];
  lastMs = 0;

  constructor(key: string | undefined) {
    this.key = key;
  }

  /** Whether it had a value at `atMs`, fresh or stale. */
  existsAt(atMs: number): boolean {
    return this.sources.some((each) => {
      if (each.lacksKey) return false;
      return each.isKnownAt(atMs) && each.problemAt(atMs)?.status !== "withdrawn";
    });
  }

  /** The current value, as `State.entry` has it. */
  readingAt(atMs: number): Reading | undefined {
    return currentOf(this.readingsAt(atMs));
  }

  /** The value of each sender. */
  readingsAt(atMs: number): Reading[] {
    return this.sources.flatMap((source) => {
      const problem = source.problemAt(atMs);
      if (!source.isKnownAt(atMs) || problem?.status === "withdrawn") return [];
      const message = source.messageAt(atMs);
      return { source, message, track: source.track, problem, rank: source.rankAt(atMs, message) };
    });
  }
}

/** The last fresh value in the monitor's order, or else the last. */
export function currentOf<R extends Reading>(readings: readonly R[]): R | undefined {
  const ordered = readings.toSorted((one, other) => one.rank - other.rank);
  return ordered.findLast(({ problem }) => problem === undefined) ?? ordered.at(-1);
}

/**
 * Ranks a value just before that of the sender `olderThan`.
 * @param others The other senders' values of its key.
 * @returns Undefined if the history lacks the newer value.
 */
export function placementAmong(
  others: readonly Source[],
  olderThan: string,
): Placement | undefined {
  const newer = others.findLast(({ sender }) => (sender.id ?? "") === olderThan);
  if (newer === undefined) return undefined;
  const olderRanks = others.map(({ rank }) => rank).filter((rank) => rank < newer.rank);
  const olderRank = Math.max(newer.rank - 1, ...olderRanks);
  const rank = (olderRank + newer.rank) / 2;
  // After many halvings, no number is left between the two.
  return { olderThan, rank: rank < newer.rank ? rank : olderRank };
}
