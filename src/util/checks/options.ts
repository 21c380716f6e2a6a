/** Validates the names and types of options at runtime, as needed for plain JavaScript callers. */
import { UsageError } from "../errors.ts";
import { wrongArgument } from "./arguments.ts";
import { nearest } from "./nearest-name.ts";

/** The types an option may need, in the words of the error message. */
type Kind =
  | "a string"
  | "a secret"
  | "a number"
  | "a boolean"
  | "a function"
  | "an array"
  | "an object"
  | "an AbortSignal"
  | "a Uint8Array";

const fits: Readonly<Record<Kind, (value: unknown) => boolean>> = {
  "a string": (value) => typeof value === "string",
  "a secret": (value) => typeof value === "string",
  "a number": (value) => typeof value === "number",
  "a boolean": (value) => typeof value === "boolean",
  "a function": (value) => typeof value === "function",
  "an array": (value) => Array.isArray(value),
  "an object": (value) => typeof value === "object" && value !== null,
  // Not `instanceof`: a test or a polyfill may bring its own class.
  "an AbortSignal": (value) =>
    typeof (value as { throwIfAborted?: unknown } | null)?.throwIfAborted === "function",
  // Not `instanceof`: a test runner may run the program in a realm with its own classes.
  "a Uint8Array": (value) => Object.prototype.toString.call(value) === "[object Uint8Array]",
};

type KindOf<Value> = Value extends string
  ? "a string" | "a secret"
  : Value extends number
    ? "a number"
    : Value extends boolean
      ? "a boolean"
      : Value extends (...args: never) => unknown
        ? "a function"
        : Value extends readonly unknown[]
          ? "an array"
          : Value extends AbortSignal
            ? "an AbortSignal"
            : Value extends Uint8Array
              ? "a Uint8Array"
              : OptionTable<Value> | "an object";

/**
 * The required type of each option: a kind, or a table for a nested object. A table does not
 * compile if it lacks an option of the interface, has an extra one, or has a wrong kind. It also
 * does not compile if an optional property lacks `| undefined`, because callers forward options
 * that may be undefined.
 */
export type OptionTable<Options> = {
  readonly [Name in keyof Options]-?: IsExact<Pick<Options, Name>> extends true
    ? never
    : // `never` marks an option that one member of a union has and another forbids.
      [NonNullable<Options[Name]>] extends [never]
      ? Kind
      : KindOf<NonNullable<Options[Name]>>;
};

/** True for an option that may be absent, but lacks `| undefined`. */
type IsExact<Option> =
  Partial<Option> extends Option
    ? Record<keyof Option, undefined> extends Option
      ? false
      : true
    : false;

interface Table {
  readonly [name: string]: Kind | Table;
}

/**
 * Checks names and types, not ranges. An undefined option counts as absent.
 * @param what The function or class that takes the options, for error messages.
 * @throws {UsageError} that says what is wrong, and what is expected.
 */
export function checkOptions<Options>(
  what: string,
  given: Options | undefined,
  table: OptionTable<NoInfer<Options>>,
): void {
  if (given === undefined || isPlainlyValid(given, table)) return;
  checkTable(`what was given to ${what} as options`, what, given, table);
}

/** Keeps options that only plexo's own tools pass out of the error messages. A copy of the table lacks them. */
export function withUnlisted<Given extends object>(table: Given, ...names: (keyof Given)[]): Given {
  for (const name of names) Object.defineProperty(table, name, { enumerable: false });
  return table;
}

/** The fast path of `checkTable`: it builds no strings. */
function isPlainlyValid(given: unknown, table: Table): boolean {
  if (typeof given !== "object" || given?.constructor !== Object) return false;
  for (const name in given) {
    const kind = table[name];
    // "as": `name` is one of its keys.
    const value = (given as Record<string, unknown>)[name];
    if (typeof kind !== "string" || (value !== undefined && !fits[kind](value))) return false;
  }
  return true;
}

function checkTable(subject: string, what: string, given: unknown, table: Table): void {
  if (!canBeOptions(given, table)) {
    const isUrl = typeof given === "string" && /^[a-z+]+:\/\//.test(given);
    const hint = isUrl ? "; for a URL, use await Plexus.open(url)" : "";
    throw wrongArgument(subject, given, `an object with any of: ${namesIn(table)}${hint}`);
  }
  for (const [name, value] of Object.entries(given)) {
    if (!Object.hasOwn(table, name)) throw unknownOption(what, name, table);
    if (value === undefined) continue;
    const kind = table[name] as Kind | Table;
    const option = `the option ${name} of ${what}`;
    if (typeof kind !== "string") checkTable(option, `the ${name} of ${what}`, value, kind);
    else if (!fits[kind](value)) throw wrongKind(option, value, kind);
  }
}

/**
 * A class instance may hold options, but a signal or promise passed by mistake has no known option.
 */
function canBeOptions(given: unknown, table: Table): given is object {
  if (typeof given !== "object" || given === null || Array.isArray(given)) return false;
  const prototype: unknown = Object.getPrototypeOf(given);
  // Plain objects of another realm have another prototype, so the prototype is not compared.
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain || Object.keys(table).some((name) => name in given);
}

/**
 * Options of type Uint8Array are keys. The message must not show a key or secret, even a mistyped
 * one.
 */
function wrongKind(option: string, value: unknown, kind: Kind): UsageError {
  if (kind === "a Uint8Array") return new UsageError(`${option} must be a Uint8Array`);
  if (kind === "a secret") return new UsageError(`${option} must be a string`);
  return wrongArgument(option, value, kind);
}

function unknownOption(what: string, name: string, table: Table): UsageError {
  const known = Object.keys(table);
  const meant = nearest(name, known);
  const hint = meant === undefined ? "it has" : `did you mean ${meant}? It has`;
  return new UsageError(`${what} has no option ${name}; ${hint}: ${namesIn(table)}`, {
    details: { option: name, known },
  });
}

function namesIn(table: Table): string {
  return Object.keys(table).join(", ");
}
