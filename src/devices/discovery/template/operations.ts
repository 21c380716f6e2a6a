/**
 * All that a template can do to a value. Each operation is pure, and its result is bounded.
 * Sources: Jinja's "Template Designer Documentation", and Home Assistant's "Templating".
 */
import { writeJson } from "./json.ts";
import { add, divide, floatOf, floorDivide, intOf, multiply, round, subtract } from "./numbers.ts";
import {
  areEqual,
  checkDefined,
  compare,
  contains,
  InvalidError,
  indexOf,
  invalid,
  isDict,
  isList,
  isNumeric,
  isTruthy,
  itemsOf,
  listed,
  memberOf,
  numericOf,
  sized,
  stringOf,
  strOf,
  UndefinedError,
} from "./python.ts";
import { checkLength, joined, quoted, space, stripped } from "./values.ts";

export type Operation = (value: unknown, ...args: unknown[]) => unknown;

/** The parameters after the value, in their order, each with its default. */
export type Callable = readonly [Operation, parameters?: Readonly<Record<string, unknown>>];

/** In place of the default of a parameter that has none. */
export const required: unique symbol = Symbol("required");
/** The default of a parameter for which undefined and none are arguments like any other. */
const omitted = Symbol("omitted");

/** Thrown by the filter `is_defined`: the message is not meant for this entity. */
export const notDefined: Error = new UndefinedError("the value is not defined");

function table<T>(entries: Readonly<Record<string, T>>): ReadonlyMap<string, T> {
  return new Map(Object.entries(entries));
}

function forgiving(fallback: unknown, convert: () => unknown): unknown {
  try {
    return convert();
  } catch (cause) {
    if (cause instanceof InvalidError && fallback !== omitted) return fallback;
    throw cause;
  }
}

const truncate: Operation = (value, length, cutsWords, end, leeway) => {
  const endLength = BigInt(itemsOf(end).length);
  if (!(compare(length, endLength) >= 0)) throw invalid(length, "enough for the end");
  if (!(compare(leeway ?? 5n, 0n) >= 0)) throw invalid(leeway, "a leeway");
  if (itemsOf(value).length <= add(length, leeway ?? 5n)) return value;
  const start = Array.from(stringOf(value))
    .slice(0, indexOf(subtract(length, endLength)))
    .join("");
  const cut = isTruthy(cutsWords) ? -1 : start.lastIndexOf(" ");
  return plus(cut < 0 ? start : start.slice(0, cut), end);
};

/** Joins the parts after the first `count` again. A negative count means all. */
function limited(parts: readonly string[], by: string, count: number): readonly string[] {
  if (count < 0 || count >= parts.length) return parts;
  return [...parts.slice(0, count), parts.slice(count).join(by)];
}

function replace(text: string, from: string, to: string, count: unknown): string {
  const parts = from === "" ? ["", ...Array.from(text), ""] : text.split(from);
  return listed(limited(parts, from, indexOf(count)), String, to);
}

function split(text: string, by: unknown, count: unknown): readonly string[] {
  if (by === "") throw invalid(by, "a separator");
  if (by !== null) return limited(text.split(stringOf(by)), stringOf(by), indexOf(count));
  const words = [...text.matchAll(new RegExp(`(?:(?!${space.source}).)+`, "gsu"))];
  const rest = indexOf(count) < 0 ? undefined : words.splice(indexOf(count))[0];
  return [...words.map(([word]) => word), ...(rest ? [text.slice(rest.index)] : [])];
}

function strip(text: string, characters: unknown): string {
  const set = characters === null ? undefined : new Set(stringOf(characters));
  return stripped(text, set && { test: (each) => set.has(each) });
}

/** A method of text. Jinja takes that of another value for a missing field. */
function ofText(method: (text: string, ...args: unknown[]) => unknown): Operation {
  return (value, ...args) => {
    if (typeof value === "string") return method(value, ...args);
    throw new UndefinedError(`${quoted(strOf(value))} is not text`);
  };
}

function dictOf(value: unknown): unknown {
  if (isDict(value)) return value;
  throw new UndefinedError("the payload is not a JSON object");
}

function plus(left: unknown, right: unknown): unknown {
  if (typeof left === "string" && typeof right === "string") return joined(left, right);
  if (!isList(left) || !isList(right)) return add(left, right);
  return sized([...left, ...right]);
}

function times(left: unknown, right: unknown): unknown {
  const [sequence, factor] = isNumeric(left) ? [right, left] : [left, right];
  if (typeof sequence !== "string" && !isList(sequence)) return multiply(left, right);
  checkDefined(factor);
  const count = sequence.length === 0 ? Math.min(0, indexOf(factor)) : indexOf(factor);
  checkLength(count * sequence.length);
  const copies = Array.from({ length: count }, () => sequence);
  return isList(sequence) ? sized(copies.flat()) : copies.join("");
}

export function negative(value: unknown): unknown {
  checkDefined(value);
  return -numericOf(value);
}

const orDefault: Callable = [
  (value, fallback, ifFalsy) =>
    value === undefined || (isTruthy(ifFalsy) && !isTruthy(value)) ? fallback : value,
  { default_value: "", boolean: false },
];
const float: Callable = [
  (value, fallback) => forgiving(fallback, () => floatOf(value)),
  { default: omitted },
];
const int: Callable = [
  (value, fallback, base) => forgiving(fallback, () => intOf(value, base ?? null)),
  { default: omitted, base: 10n },
];
const iif: Callable = [
  (value, yes, no, ifNone) => {
    if (value === null && ifNone !== omitted) return ifNone;
    return isTruthy(value) ? yes : no;
  },
  { if_true: true, if_false: false, if_none: omitted },
];

/** `value | name(…)` */
export const filters: ReadonlyMap<string, Callable> = table<Callable>({
  abs: [(value) => (numericOf(value) <= 0 ? subtract(0n, value) : numericOf(value))],
  d: orDefault,
  default: orDefault,
  float,
  iif,
  int,
  is_defined: [
    (value) => {
      if (value === undefined) throw notDefined;
      return value;
    },
  ],
  length: [(value) => BigInt(itemsOf(value).length)],
  lower: [(value) => strOf(value).toLowerCase()],
  multiply: [
    (value, factor, fallback) => forgiving(fallback, () => multiply(floatOf(value), factor)),
    { amount: required, default: omitted },
  ],
  replace: [
    (value, from, to, count) =>
      replace(strOf(value), strOf(from), strOf(to), count === null ? -1n : count),
    { old: required, new: required, count: null },
  ],
  round: [
    (value, digits, method, fallback) => forgiving(fallback, () => round(value, digits, method)),
    { precision: 0n, method: "common", default: omitted },
  ],
  string: [strOf],
  to_json: [(value) => writeJson(value, false)],
  tojson: [(value) => writeJson(value, true)],
  trim: [(value, characters) => strip(strOf(value), characters), { chars: null }],
  truncate: [truncate, { length: 255n, killwords: false, end: "...", leeway: null }],
  upper: [(value) => strOf(value).toUpperCase()],
});

/** `name(value, …)` */
export const functions: ReadonlyMap<string, Callable> = table({ float, iif, int });

/** `value.name(…)`. A parameter that begins with `_` cannot be named. */
export const methods: ReadonlyMap<string, Callable> = table<Callable>({
  get: [
    (value, key, fallback) => (contains(dictOf(value), key) ? memberOf(value, key) : fallback),
    { _key: required, _default: null },
  ],
  keys: [dictOf],
  lower: [ofText((text) => text.toLowerCase())],
  replace: [
    ofText((text, from, to, count) => replace(text, stringOf(from), stringOf(to), count)),
    { _old: required, _new: required, count: -1n },
  ],
  split: [ofText(split), { sep: null, maxsplit: -1n }],
  strip: [ofText(strip), { _chars: null }],
  upper: [ofText((text) => text.toUpperCase())],
});

/** `value is name` */
export const tests: ReadonlyMap<string, Operation> = table<Operation>({
  defined: (value) => value !== undefined,
  false: (value) => value === false,
  none: (value) => value === null,
  number: isNumeric,
  string: (value) => typeof value === "string",
  true: (value) => value === true,
  undefined: (value) => value === undefined,
});

/** The binary operators above `not`, from the lowest precedence to the highest. */
export const operators: readonly ReadonlyMap<string, Operation>[] = [
  table<Operation>({
    "==": areEqual,
    "!=": (left, right) => !areEqual(left, right),
    "<": (left, right) => compare(left, right) < 0,
    "<=": (left, right) => compare(left, right) <= 0,
    ">": (left, right) => compare(left, right) > 0,
    ">=": (left, right) => compare(left, right) >= 0,
    in: (left, right) => contains(right, left),
    "not in": (left, right) => !contains(right, left),
  }),
  table({ "+": plus, "-": subtract }),
  table<Operation>({ "~": (left, right) => joined(strOf(left), strOf(right)) }),
  table({ "*": times, "/": divide, "//": floorDivide }),
];
