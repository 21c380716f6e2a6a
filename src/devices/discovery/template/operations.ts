/** All that a template can do to a value. Each operation is pure, and its result is bounded. */
import { isObject } from "../../../util/checks/is-object.ts";
import {
  areEqual,
  checkLength,
  contains,
  isTruthy,
  joined,
  memberOf,
  mismatch,
  numberOf,
  operandOf,
  quoted,
  rounded,
  textOf,
} from "./values.ts";

export type Operation = (value: unknown, ...args: unknown[]) => unknown;
export type Operations = ReadonlyMap<string, Operation>;

/** Thrown by the filter `is_defined`: the message is not meant for this entity. */
export const notDefined: Error = new Error("the value is not defined");

function table(operations: Readonly<Record<string, Operation>>): Operations {
  return new Map(Object.entries(operations));
}

/** Converts a number, or returns the default, as Home Assistant's numeric filters do. */
function numeric(value: unknown, fallback: unknown, convert: (number: number) => number): unknown {
  const number = numberOf(value);
  if (number !== undefined) return convert(number);
  if (fallback !== undefined) return fallback;
  throw mismatch(`${quoted(textOf(value))} is not a number`);
}

function round(
  value: unknown,
  precision: unknown = 0,
  method?: unknown,
  fallback?: unknown,
): unknown {
  const digits = operandOf(precision);
  return numeric(value, fallback, (number) => {
    if (method === "half") return rounded(number * 2, 0) / 2;
    if (method !== "ceil" && method !== "floor") return rounded(number, digits);
    return Math[method](number * 10 ** digits) / 10 ** digits;
  });
}

function int(value: unknown, fallback?: unknown, base: unknown = 10): unknown {
  const isOtherBase = base !== 10 && typeof value === "string";
  const number = isOtherBase ? Number.parseInt(value, operandOf(base)) : numberOf(value);
  return Number.isNaN(number)
    ? (fallback ?? number)
    : numeric(number ?? value, fallback, Math.trunc);
}

function truncate(
  value: unknown,
  length: unknown = 255,
  cutsWords?: unknown,
  end: unknown = "...",
  leeway: unknown = 5,
): string {
  const text = textOf(value);
  if (text.length <= operandOf(length) + operandOf(leeway)) return text;
  const start = text.slice(0, operandOf(length) - textOf(end).length);
  const space = isTruthy(cutsWords) ? -1 : start.lastIndexOf(" ");
  return joined(space < 0 ? start : start.slice(0, space), textOf(end));
}

function replace(value: unknown, from: unknown, to: unknown): string {
  const parts = textOf(value).split(textOf(from));
  checkLength(parts.length * textOf(to).length);
  return parts.join(textOf(to));
}

function toJson(value: unknown): string {
  const text = JSON.stringify(value ?? null);
  checkLength(text.length);
  return text;
}

function divisor(value: unknown): number {
  if (operandOf(value) === 0) throw mismatch("the template divides by zero");
  return operandOf(value);
}

const orDefault: Operation = (value, fallback = "", ifFalsy) =>
  value === undefined || (isTruthy(ifFalsy) && !isTruthy(value)) ? fallback : value;
const float: Operation = (value, fallback) => numeric(value, fallback, Number);
const iif: Operation = (value, yes = true, no = false, ifNone) => {
  if (value === null && ifNone !== undefined) return ifNone;
  return isTruthy(value) ? yes : no;
};
const lower: Operation = (value) => textOf(value).toLowerCase();
const upper: Operation = (value) => textOf(value).toUpperCase();
const trim: Operation = (value) => textOf(value).trim();

/** `value | name(…)` */
export const filters: Operations = table({
  abs: (value) => Math.abs(operandOf(value)),
  d: orDefault,
  default: orDefault,
  float,
  iif,
  int,
  is_defined: (value) => {
    if (value === undefined) throw notDefined;
    return value;
  },
  lower,
  multiply: (value, factor, fallback) =>
    numeric(value, fallback, (each) => each * operandOf(factor)),
  replace,
  round,
  string: textOf,
  to_json: toJson,
  tojson: toJson,
  trim,
  truncate,
  upper,
});

/** `name(value, …)` */
export const functions: Operations = table({ float, iif, int });

/** `value.name(…)` */
export const methods: Operations = table({
  get: (value, key, fallback = null) => {
    if (!isObject(value)) throw mismatch("the payload is not a JSON object");
    return contains(value, key) ? memberOf(value, key) : fallback;
  },
  lower,
  replace,
  split: (value, by) =>
    by === undefined ? textOf(value).trim().split(/\s+/) : textOf(value).split(textOf(by)),
  strip: trim,
  upper,
});

/** `value is name` */
export const tests: Operations = table({
  defined: (value) => value !== undefined,
  false: (value) => value === false,
  none: (value) => value === null,
  number: (value) => typeof value === "number",
  string: (value) => typeof value === "string",
  true: (value) => value === true,
  undefined: (value) => value === undefined,
});

/** The binary operators above `not`, from the lowest precedence to the highest. */
export const operators: readonly Operations[] = [
  table({
    "==": areEqual,
    "!=": (left, right) => !areEqual(left, right),
    "<": (left, right) => operandOf(left) < operandOf(right),
    "<=": (left, right) => operandOf(left) <= operandOf(right),
    ">": (left, right) => operandOf(left) > operandOf(right),
    ">=": (left, right) => operandOf(left) >= operandOf(right),
    in: (left, right) => contains(right, left),
    "not in": (left, right) => !contains(right, left),
  }),
  table({
    "+": (left, right) =>
      typeof left === "string" && typeof right === "string"
        ? joined(left, right)
        : operandOf(left) + operandOf(right),
    "-": (left, right) => operandOf(left) - operandOf(right),
  }),
  table({ "~": (left, right) => joined(textOf(left), textOf(right)) }),
  table({
    "*": (left, right) => operandOf(left) * operandOf(right),
    "/": (left, right) => operandOf(left) / divisor(right),
    "//": (left, right) => Math.floor(operandOf(left) / divisor(right)),
  }),
];
