/**
 * Evaluates an nftables condition for a packet, in three-valued logic: an unsupported condition may
 * or may not match.
 *
 * Source: libnftables-json(5), "match" and expressions.
 */
import { type PacketView, type Span, spanOf, type Values, valuesOf } from "./packet.ts";

/** Undefined means unknown. */
export type MatchResult = boolean | undefined;

export interface Match {
  readonly op: string;
  readonly left: unknown;
  /** With the elements of a named set in place of its name. */
  readonly right: unknown;
}

interface Compound {
  readonly set?: unknown;
  readonly elem?: { readonly val: unknown };
  readonly range?: readonly [unknown, unknown];
  readonly prefix?: { readonly addr: string; readonly len: number };
  readonly concat?: readonly unknown[];
  readonly "|"?: readonly unknown[];
  readonly "&"?: readonly [unknown, unknown];
}

export function matches({ op, left, right }: Match, view: PacketView): MatchResult {
  // A named set that can change, or whose elements were not listed.
  if (typeof right === "string" && right.startsWith("@")) return undefined;
  const parts = (partsOf(left).concat ?? [left]).map((each) => maskedValuesOf(each, view));
  // No comparison holds for a field that the packet lacks, not even "!=".
  if (parts.some((values) => values?.length === 0)) return false;
  const { set } = partsOf(right);
  if (set === undefined && partsOf(left).concat === undefined) {
    return agreed(parts[0]?.map((value) => compare(op, value, right)));
  }
  const elements: readonly unknown[] = set === undefined ? [right] : [set].flat();
  const isIn = some(elements.map((element) => isElement(parts, element)));
  return op === "!=" ? not(isIn) : op === "==" || op === "in" ? isIn : undefined;
}

function isElement(parts: readonly Values[], given: unknown): MatchResult {
  const element = partsOf(given).elem?.val ?? given;
  if (element === "*") return true;
  const wanted = partsOf(element).concat ?? [element];
  if (wanted.length !== parts.length) return undefined;
  const results = parts.map((values, index) =>
    agreed(values?.map((value) => equals(value, wanted[index]))),
  );
  return not(some(results.map(not)));
}

function maskedValuesOf(expression: unknown, view: PacketView): Values {
  const [masked, mask] = partsOf(expression)["&"] ?? [];
  if (masked === undefined) return valuesOf(expression, view);
  const values = valuesOf(masked, view)?.map((value) => {
    if (typeof value === "string" || value.first !== value.last) return undefined;
    const bits = numberOf(mask, value);
    if (bits === undefined) return undefined;
    const first = (value.first & bits) >>> 0;
    return { ...value, first, last: first };
  });
  return values?.every((value) => value !== undefined) ? values : undefined;
}

function compare(op: string, value: Span | string, right: unknown): MatchResult {
  if ((op === "in" || op === "!") && typeof value !== "string" && value.kind === "flags") {
    const bits = numberOf(right, value);
    return bits === undefined ? undefined : ((value.first & bits) === 0) === (op === "!");
  }
  if (op === "==" || op === "in") return equals(value, right);
  // Versions of nft print "none of these flags" and "not all of them" alike.
  if (op === "!=") return Array.isArray(right) ? undefined : not(equals(value, right));
  if (typeof value === "string") return undefined;
  const bound = numberOf(right, value);
  if (bound === undefined) return undefined;
  if (op === "<" || op === "<=") return within(value, 0, op === "<" ? bound - 1 : bound);
  if (op !== ">" && op !== ">=") return undefined;
  return within(value, op === ">" ? bound + 1 : bound, Number.POSITIVE_INFINITY);
}

function equals(value: Span | string, right: unknown): MatchResult {
  if (typeof value === "string") {
    if (typeof right !== "string") return undefined;
    return right.endsWith("*") ? value.startsWith(right.slice(0, -1)) : right === value;
  }
  const { range, prefix } = partsOf(right);
  if (prefix !== undefined) {
    const network = spanOf(`${prefix.addr}/${prefix.len}`);
    return network && within(value, network.first, network.last);
  }
  const [first, last] = (range ?? [right, right]).map((each) => numberOf(each, value));
  if (first !== undefined && last !== undefined) return within(value, first, last);
  return value.kind === "protocol" && typeof right === "string" ? false : undefined;
}

function numberOf(given: unknown, span: Span): number | undefined {
  if (typeof given === "number") return given;
  if (typeof given === "string") {
    if (span.names !== undefined && Object.hasOwn(span.names, given)) return span.names[given];
    return /^\d+$/.test(given) ? Number(given) : spanOf(given)?.first;
  }
  const flags: readonly unknown[] | undefined = Array.isArray(given) ? given : partsOf(given)["|"];
  if (span.kind !== "flags") return undefined;
  const bits = flags?.map((each) => numberOf(each, span));
  return bits?.every((each) => each !== undefined) ? bits.reduce((a, b) => a | b, 0) : undefined;
}

function within(span: Span, first: number, last: number): MatchResult {
  if (span.last < first || last < span.first) return false;
  return (first <= span.first && span.last <= last) || undefined;
}

function partsOf(expression: unknown): Compound {
  return typeof expression === "object" && expression !== null ? expression : {};
}

/** The common result of all values; undefined if they differ. */
function agreed(results: readonly MatchResult[] | undefined): MatchResult {
  return results?.every((each) => each === results[0]) ? results[0] : undefined;
}

function some(results: readonly MatchResult[]): MatchResult {
  return results.includes(true) || (results.includes(undefined) ? undefined : false);
}

function not(result: MatchResult): MatchResult {
  return result === undefined ? undefined : !result;
}
