/** Gives the kept values that this process sends their versions; see `protocol/kept/version.ts`. */
import { replayedVersion, unknownVersion } from "../../protocol/kept/version.ts";

let lastMs = 0;
let countInMs = 0;

/** The time in microseconds since 1970. Values of the same millisecond stay in order. */
export function nextVersion(): number {
  const nowMs = Date.now();
  countInMs = nowMs === lastMs ? countInMs + 1 : 0;
  lastMs = nowMs;
  return nowMs * 1_000 + countInMs;
}

/**
 * The version of a value that is kept without a message.
 * @param own The least version that follows this sender's last one.
 * @param ageMs Undefined if a broker has replayed it. It may then be older than any message.
 */
export function replayVersion(own: number, ageMs: number | undefined, isUnknown = false): number {
  if (ageMs !== undefined) return Math.max(own, Math.round((Date.now() - ageMs) * 1_000));
  if (own > replayedVersion + 1) return own;
  return isUnknown ? unknownVersion : replayedVersion;
}
