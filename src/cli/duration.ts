/** Parses durations such as `500ms`, `15min` and `7d`, for all options of the command. */
import { InvalidArgumentError } from "commander";
import { dayMs, millisecondsOf } from "../util/text/duration.ts";

/** The longest delay of a Node timer, about 24 days. A longer timer would fire at once. */
export const timerMsMax = 2_147_483_647;

export const durationHelp =
  "Durations: 500ms, 10s, 2m or 2min, 1.5h, 7d, 1w. A bare number means seconds.";

/** Intervals of equal length, of which one starts `offsetMs` after 1 January 1970. */
export interface Period {
  readonly lengthMs: number;
  readonly offsetMs: number;
}

/** Returns whole milliseconds. @throws {InvalidArgumentError} as all parsers here do. */
export function parseDuration(text: string): number {
  return parseWithin(text, 0, Number.MAX_SAFE_INTEGER);
}

export function parsePositiveDuration(text: string): number {
  return parseWithin(text, 1, Number.MAX_SAFE_INTEGER);
}

/** Parses a duration that a single timer measures. */
export function parseTimeout(text: string): number {
  return parseWithin(text, 0, timerMsMax);
}

export function parsePositiveTimeout(text: string): number {
  return parseWithin(text, 1, timerMsMax);
}

/** Weeks start on Monday. 1 January 1970 was a Thursday, so that is where `7d` starts. */
export function parsePeriod(text: string): Period {
  return { lengthMs: parsePositiveDuration(text), offsetMs: text.endsWith("w") ? 4 * dayMs : 0 };
}

function parseWithin(text: string, minMs: number, maxMs: number): number {
  const exactMs = millisecondsOf(text);
  if (exactMs === undefined) {
    throw new InvalidArgumentError(
      `${JSON.stringify(text)} is not a duration such as 500ms, 10s, 15min, 1.5h, 2d or 1w`,
    );
  }
  const durationMs = Math.round(exactMs);
  if (durationMs < minMs) throw new InvalidArgumentError(`Give at least ${minMs}ms`);
  if (durationMs <= maxMs) return durationMs;
  throw new InvalidArgumentError(
    `a duration of ${text} is too long; at most ${Math.floor(maxMs / 3_600_000)}h are accepted`,
  );
}
