/** Reads golden files, and creates values for the subjects of the suite. */
import { readFileSync } from "node:fs";
import type { GoldenBytes } from "../../../src/testing/codec-cases.ts";

/** Relative to the root of the repository, where all its programs are started, including built ones. */
const folder = "test/golden";

/** Some files were written by Python, with a bare NaN. */
export function golden(name: string): unknown {
  const text = readFileSync(`${folder}/${name}`, "utf8");
  return JSON.parse(text.replace(/: NaN,$/m, ": null,"));
}

export function bytesFrom(hex: string): Uint8Array {
  return new Uint8Array(Buffer.from(hex, "hex"));
}

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Returns a list as the non-empty type that the suite requires. */
export function filled<T>(list: readonly T[]): [T, ...T[]] {
  const [first, ...others] = list;
  if (first === undefined) throw new Error("the list is empty");
  return [first, ...others];
}

/** Random text of up to 40 characters, whose UTF-8 has all lengths. */
export function textFrom(random: () => number): string {
  const planes = [0x80, 0x800, 0xd800, 0x10_ffff];
  return Array.from({ length: Math.floor(random() * 40) }, () => {
    const below = planes[Math.floor(random() * planes.length)] ?? 0x80;
    const point = Math.floor(random() * below);
    return point >= 0xd800 && point < 0xe000 ? "�" : String.fromCodePoint(point);
  }).join("");
}

/** How golden files represent values that JSON lacks, and long text. */
type Told =
  | { $bigint: string }
  | { $bytes: string }
  | { $date: string }
  | { $number: string }
  | { $set: unknown[] }
  | { $map: [unknown, unknown][] }
  | { $repeat: [string, number] };

interface ToldVectors {
  readonly entries: readonly {
    readonly name: string;
    readonly hex: string;
    readonly expected: unknown;
  }[];
}

/** The golden bytes of a binary format. `canonical` names those that plexo's encoder also produces. */
export function goldenData(
  file: string,
  canonical: readonly string[],
): [GoldenBytes<unknown>, ...GoldenBytes<unknown>[]] {
  // "as": golden files are part of this repository, so their form is known.
  const { entries } = golden(file) as ToldVectors;
  const unknown = canonical.filter((name) => entries.every((entry) => entry.name !== name));
  if (unknown.length > 0) throw new Error(`${file} has no ${unknown.join(", ")}`);
  return filled(
    entries.map(({ name, hex, expected }) => ({
      name,
      bytes: bytesFrom(hex),
      value: valueOf(expected),
      canonical: canonical.includes(name),
    })),
  );
}

export function valueOf(told: unknown): unknown {
  if (typeof told !== "object" || told === null) return told;
  if (Array.isArray(told)) return told.map(valueOf);
  const kind = told as Told;
  if ("$bigint" in kind) return BigInt(kind.$bigint);
  if ("$bytes" in kind) return bytesFrom(kind.$bytes);
  if ("$date" in kind) return new Date(kind.$date);
  if ("$number" in kind) return Number(kind.$number);
  if ("$set" in kind) return new Set(kind.$set.map(valueOf));
  if ("$map" in kind) return new Map(kind.$map);
  if ("$repeat" in kind) return kind.$repeat[0].repeat(kind.$repeat[1]);
  return Object.fromEntries(Object.entries(told).map(([key, field]) => [key, valueOf(field)]));
}
