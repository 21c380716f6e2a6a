/** Parses durations such as `10s`, `500ms` and `2m`. */
import { UsageError } from "plexo";

const unitMs = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 } as const;

/**
 * The longest delay of a Node timer: 2^31 - 1 ms, about 24 days. A longer timer would fire at once.
 */
const durationMsMax = 2_147_483_647;

/**
 * Parses a number with a unit: `ms`, `s`, `m`, `h`, or none for seconds. Returns whole milliseconds.
 * @throws {UsageError} if `text` is not a duration, or is longer than a timer can be.
 */
export function parseDuration(text: string): number {
  const [, digits, unit = "s"] = /^(\d+(?:\.\d+)?)(ms|s|m|h)?$/.exec(text) ?? [];
  if (digits === undefined) {
    throw new UsageError(
      `${JSON.stringify(text)} is not a duration such as 10s, 500ms, 2m or 1.5h`,
      {
        details: { text },
      },
    );
  }
  // "as": the regular expression accepts no other unit.
  const durationMs = Math.round(Number(digits) * unitMs[unit as keyof typeof unitMs]);
  if (durationMs > durationMsMax) {
    throw new UsageError(`a duration of ${text} is too long; at most 596h are accepted`, {
      details: { text, durationMs, durationMsMax },
    });
  }
  return durationMs;
}
