/** What is known about one key of a type, or about one sender if the type has no keys. */
import type { StoredMessage } from "./chunk.ts";
import type { Source, StatusChange } from "./source.ts";
import type { Track } from "./track.ts";

/** The value of a line at one moment. */
export interface Reading {
  readonly source: Source;
  /** Undefined if the message has been dropped from the history. */
  readonly message: StoredMessage | undefined;
  readonly track: Track | undefined;
  /** Present if the value is stale. */
  readonly problem: StatusChange | undefined;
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

  /** Among several senders, a fresh value wins, and then the latest. */
  readingAt(atMs: number): Reading | undefined {
    let best: Reading | undefined;
    for (const source of this.sources) {
      const problem = source.problemAt(atMs);
      if (!source.isKnownAt(atMs) || problem?.status === "withdrawn") continue;
      const reading = { source, message: source.messageAt(atMs), track: source.track, problem };
      if (best === undefined || isBetter(reading, best)) best = reading;
    }
    return best;
  }
}

export function isBetter(one: Reading, other: Reading): boolean {
  if ((one.problem === undefined) !== (other.problem === undefined)) return !one.problem;
  const [oneMs = -Infinity, otherMs = -Infinity] = [one, other].map(
    ({ message }) => message && madeMsOf(message),
  );
  if (oneMs !== otherMs) return oneMs > otherMs;
  return (one.message?.serial ?? -1) >= (other.message?.serial ?? -1);
}

/** When a value was sent. Undefined for a snapshot without a timestamp, which may be of any age. */
export function madeMsOf({ role, timeMs, sentAtMs }: StoredMessage): number | undefined {
  if (role !== "snapshot") return timeMs;
  return sentAtMs === undefined ? undefined : Math.min(sentAtMs, timeMs);
}
