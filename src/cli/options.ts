/** Options that several commands share, and parsers for their values. */
import { InvalidArgumentError, Option } from "commander";
import { openable } from "../plexus/openable.ts";
import { PrefixedOption } from "./commands/completion/command-words.ts";

export function viaOption(): Option {
  return new PrefixedOption(
    "--via <url>",
    "URL of a transport; repeatable (env: PLEXO_VIA; default: mesh://)",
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

/**
 * Makes a parser for sizes such as `500MB`, `"20 GB"` and `2GiB`. The unit is required: a bare number,
 * taken as bytes, would make --max-size delete nearly everything.
 */
export function sizeParser(kilobytesMin: number): (text: string) => number {
  return (text) => {
    const [, digits, prefix = "", binary] = /^(\d+(?:\.\d+)?) ?([kmgt])(i)?b?$/i.exec(text) ?? [];
    const power = 1 + "kmgt".indexOf(prefix.toLowerCase());
    const bytes = Math.round(Number(digits) * (binary ? 1_024 : 1_000) ** power);
    if (Number.isSafeInteger(bytes) && bytes >= 1_000 * kilobytesMin) return bytes;
    throw new InvalidArgumentError(`Give a size such as 500MB or 2GiB, at least ${kilobytesMin}kB`);
  };
}

export function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError("Give a port from 1 to 65535, or 0 for any free one");
}

/** Node would take an empty host for all interfaces. */
export function parseHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, "$1");
  if (/^(?:[\w.-]+|[\da-f]*:[\da-f]*:[\da-f:.]*)$/i.test(host)) return host;
  throw new InvalidArgumentError("Give an address or a name without a port, such as 0.0.0.0");
}

/** Collects the values of a repeatable option. */
export function append(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}
