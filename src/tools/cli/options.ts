/** Options that several commands share, and parsers for their values. */
import { InvalidArgumentError, Option } from "commander";
import { UsageError } from "plexo";
import { openable } from "../../ganglion/openable.ts";
import { PrefixedOption } from "./commands/completion/command-words.ts";
import { parseDuration } from "./duration.ts";

export function viaOption(): Option {
  return new PrefixedOption(
    "--via <url>",
    "URL of a transport; repeatable (env: PLEXO_VIA; default: multicast://)",
  )
    .withPrefixes(openable.flatMap(({ schemes }) => schemes.map((scheme) => `${scheme}://`)))
    .argParser((url: string, before: readonly string[] | undefined) => [...(before ?? []), url]);
}

export function quietOption(): Option {
  return new Option("-q, --quiet", "do not report incidents on standard error");
}

/** For commands that print rows: see `RowOutput`. */
export function jsonOption(): Option {
  return new Option("--json", "print JSON lines even on a terminal");
}

export function parseCount(text: string): number {
  const count = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(count) && count > 0) return count;
  throw new InvalidArgumentError("Give a whole number of at least 1");
}

export function parseDurationOption(text: string): number {
  try {
    return parseDuration(text);
  } catch (cause) {
    if (cause instanceof UsageError) throw new InvalidArgumentError(cause.message);
    throw cause;
  }
}

/** Parses a duration that must not be 0. */
export function parsePositiveDuration(text: string): number {
  const durationMs = parseDurationOption(text);
  if (durationMs > 0) return durationMs;
  throw new InvalidArgumentError("Give at least 1ms");
}

/** Parses the length of a period that no timer measures, and that may be whole days: `1d`. */
export function parsePeriod(text: string): number {
  const days = /^([1-9]\d*)d$/.exec(text)?.[1];
  return days === undefined ? parsePositiveDuration(text) : Number(days) * 86_400_000;
}
