/**
 * Parses the expressions of a template: paths into the payload, constants, and the operations of
 * operations.ts. There are no other names, and no loops.
 */
import {
  type Callable,
  filters,
  functions,
  methods,
  negative,
  type Operation,
  operators,
  required,
  tests,
} from "./operations.ts";
import { dictMethods, isList, isTruthy, keyIn, memberOf, sized } from "./python.ts";
import { mismatch, quoted, spend } from "./values.ts";

/** What a template reads. */
export interface Input {
  /** Here and among the variables, a bigint is Python's int, and a number its float. */
  readonly value: unknown;
  /** The platform's own, such as `position`. */
  readonly variables?: Readonly<Record<string, unknown>> | undefined;
  /** The payload as `readJson` gives it. */
  readonly json: unknown;
}

/** The variables of one rendering. */
export type Scope = Map<string, unknown>;
export type Expression = (scope: Scope) => unknown;

/** What the tags of one template share while it is parsed. */
export interface Context {
  readonly names: Set<string>;
  /** True once a variable may hold the result of `tojson`. */
  hasMarkup: boolean;
}

const depthMax = 32;
const escapes = new Map(Object.entries({ n: "\n", r: "\r", t: "\t" }));
/** These escape HTML in text that meets the result of `tojson`, or show its class. */
const markupOperations = new Set(["+", "[", "{", "replace", "split", "truncate"]);
const constants = new Map<string, unknown>([
  ["true", true],
  ["True", true],
  ["false", false],
  ["False", false],
  ["none", null],
  ["None", null],
]);

function applied(operation: Operation, first: Expression, rest: readonly Expression[]): Expression {
  const sizeOf = (it: unknown): number => (typeof it === "string" || isList(it) ? it.length : 0);
  return (scope) => {
    const [value, args] = [first(scope), rest.map((each) => each(scope))];
    // The search for a long text in another can take the product of their lengths.
    spend(args.reduce<number>((sum, each) => sum + sizeOf(each) * (1 + sum / 256), sizeOf(value)));
    const result = operation(value, ...args);
    spend(sizeOf(result));
    return result;
  };
}

function negated(expression: Expression): Expression {
  return (scope) => !isTruthy(expression(scope));
}

const absent: Expression = () => undefined;

/** Reads the tokens of one tag. Each method throws a `CodecError` outside the supported subset. */
export class Parser {
  readonly #tokens: readonly string[];
  #index = 0;
  #depth = 0;
  /** The index of the token after the last `in`. */
  #containerIndex = -1;
  readonly #context: Context;
  #hasMarkup: boolean;

  constructor(tokens: readonly string[], context: Context) {
    this.#tokens = tokens;
    this.#context = context;
    this.#hasMarkup = context.hasMarkup;
  }

  /** The rest of `{% set`. */
  assignment(): Expression {
    const name = this.#next();
    if (!/^[a-z_]\w*$/i.test(name) || constants.has(name)) throw this.#unsupported(name);
    this.expect("=");
    const value = this.expression();
    this.#context.names.add(name);
    this.#context.hasMarkup = this.#hasMarkup;
    return (scope) => void scope.set(name, value(scope));
  }

  /** The rest of `{% if`. */
  condition(): Expression {
    return this.#logical("or");
  }

  expression(): Expression {
    if (++this.#depth > depthMax) throw mismatch("it is nested too deeply");
    let result = this.#logical("or");
    if (this.#accept("if")) {
      const [yes, condition] = [result, this.#logical("or")];
      const no = this.#accept("else") ? this.expression() : absent;
      result = (scope) => (isTruthy(condition(scope)) ? yes(scope) : no(scope));
    }
    this.#depth -= 1;
    return result;
  }

  /** @param expected "" for the end. */
  expect(expected: string): void {
    if (!this.#accept(expected)) throw this.#unsupported(this.#peek());
  }

  #peek(ahead = 0): string {
    return this.#tokens[this.#index + ahead] ?? "";
  }

  #next(): string {
    return this.#tokens[this.#index++] ?? "";
  }

  #accept(expected: string): boolean {
    const isNext = this.#peek() === expected;
    if (isNext) this.#index += 1;
    return isNext;
  }

  #unsupported(found: string): Error {
    return mismatch(found === "" ? "it is incomplete" : `${quoted(found)} is not supported`);
  }

  #logical(word: "or" | "and"): Expression {
    const left = word === "or" ? this.#logical("and") : this.#not();
    if (!this.#accept(word)) return left;
    const right = this.#logical(word);
    return (scope) => {
      const value = left(scope);
      return isTruthy(value) === (word === "or") ? value : right(scope);
    };
  }

  #not(): Expression {
    return this.#accept("not") ? negated(this.#not()) : this.#binary(0);
  }

  #binary(level: number): Expression {
    const table = operators[level];
    if (table === undefined) return this.#filtered();
    let result = this.#binary(level + 1);
    while (table.has(this.#peek())) {
      const name = this.#next();
      if (name.endsWith("in")) this.#containerIndex = this.#index;
      const right = this.#binary(level + 1);
      result = applied(this.#lookUp(table, name), result, [right]);
      this.#checkMarkup(name);
      // Python reads `a < b < c` as two comparisons, so a chain is left unsupported.
      if (level === 0) break;
    }
    return result;
  }

  #filtered(): Expression {
    const isNegative = this.#accept("-");
    const path = this.#path();
    let result = isNegative ? applied(negative, path, []) : path;
    for (;;) {
      if (this.#accept("|")) {
        result = this.#call(filters, this.#next(), result, this.#accept("("));
      } else if (this.#accept("is")) {
        const isNegated = this.#accept("not");
        const test = applied(this.#lookUp(tests, this.#next()), result, []);
        // Jinja would take such a word for the test's argument.
        if (/^(if|in|is|not)\b/.test(this.#peek())) throw this.#unsupported(this.#peek());
        result = isNegated ? negated(test) : test;
      } else return result;
    }
  }

  #path(): Expression {
    const isContainer = this.#index === this.#containerIndex;
    let result = this.#primary();
    for (;;) {
      if (this.#accept("[")) {
        result = applied(memberOf, result, [this.expression()]);
        this.expect("]");
      } else if (this.#accept(".")) {
        const name = this.#next();
        // Only for `in` is a dict the same as its keys.
        const isLast = /^(|\)|and|else|if|or)$/.test(this.#peek(2));
        if (name === "keys" && !(isContainer && isLast)) throw this.#unsupported(name);
        if (this.#accept("(")) result = this.#call(methods, name, result, true);
        else if (/^[\p{L}\w]+$/u.test(name) && !dictMethods.test(name)) {
          const key = /^\d/.test(name) ? this.#constant(name) : name;
          result = applied(memberOf, result, [() => key]);
        } else throw this.#unsupported(name);
      } else return result;
    }
  }

  #primary(): Expression {
    const word = this.#next();
    if (this.#context.names.has(word)) return (scope) => scope.get(word);
    if (word === "(") {
      const inner = this.expression();
      this.expect(")");
      return inner;
    }
    if (word === "[" || word === "{") {
      const literal = word === "[" ? this.#list() : this.#dict();
      this.#checkMarkup(word);
      return applied(sized, literal, []);
    }
    if (functions.has(word) && this.#accept("(")) {
      const first = this.expression();
      if (this.#peek() !== ")") this.expect(",");
      return this.#call(functions, word, first, true);
    }
    const constant = this.#constant(word);
    return () => constant;
  }

  #constant(word: string): unknown {
    if (constants.has(word)) return constants.get(word);
    if (/^(0+|[1-9]\d*)$/.test(word)) return BigInt(word);
    if (/^\d+[.e]/i.test(word) && Number.isFinite(Number(word))) return Number(word);
    // Escapes other than these would need Python's rules.
    if (!/^(["'])(?:[^\\]|\\["'\\nrt])*\1$/.test(word)) throw this.#unsupported(word);
    return word
      .slice(1, -1)
      .replace(/\\(.)/g, (_, letter: string) => escapes.get(letter) ?? letter);
  }

  #items<T>(end: string, item: () => T): T[] {
    const items: T[] = [];
    while (!this.#accept(end)) {
      items.push(item());
      if (this.#peek() !== end) this.expect(",");
    }
    return items;
  }

  #list(): Expression {
    const items = this.#items("]", () => this.expression());
    return (scope) => items.map((item) => item(scope));
  }

  #dict(): Expression {
    const entries = this.#items("}", () => {
      const key = this.expression();
      this.expect(":");
      return [key, this.expression()] as const;
    });
    return (scope) => {
      const dict = new Map<unknown, unknown>();
      const pairs = entries.map(([key, value]) => [key(scope), value(scope)]);
      // A Map would turn this key into 0.0.
      if (pairs.some(([key]) => Object.is(key, -0))) throw mismatch("a key is -0.0");
      for (const [key, value] of pairs) dict.set(keyIn(dict, key), value);
      return dict;
    };
  }

  /** Refuses each argument that the operation does not have. */
  #call(
    table: ReadonlyMap<string, Callable>,
    name: string,
    value: Expression,
    hasArguments: boolean,
  ): Expression {
    const [operation, parameters = {}] = this.#lookUp(table, name);
    const names = Object.keys(parameters);
    const given = new Map<string, Expression>();
    const misfit = (): Error => mismatch(`these arguments of ${quoted(name)} are not supported`);
    let hasNamed = false;
    const argument = (): void => {
      hasNamed ||= this.#peek(1) === "=";
      const key = (hasNamed ? this.#next() : names[given.size]) ?? "";
      if (hasNamed && (key.startsWith("_") || !this.#accept("="))) throw misfit();
      if (!names.includes(key) || given.has(key)) throw misfit();
      given.set(key, this.expression());
    };
    if (hasArguments) this.#items(")", argument);
    if (names.some((key) => parameters[key] === required && !given.has(key))) throw misfit();
    if (name !== "replace" || table === methods) this.#checkMarkup(name);
    this.#hasMarkup ||= name === "tojson";
    const args = names.map((key) => given.get(key) ?? (() => parameters[key]));
    return applied(operation, value, args);
  }

  #checkMarkup(name: string): void {
    if (this.#hasMarkup && markupOperations.has(name)) {
      throw mismatch(`${quoted(name)} after "tojson" is not supported`);
    }
  }

  #lookUp<T>(table: ReadonlyMap<string, T>, name: string): T {
    const operation = table.get(name);
    if (operation === undefined) throw this.#unsupported(name);
    return operation;
  }
}
