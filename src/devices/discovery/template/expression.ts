/**
 * Parses the expressions of a template: paths into the payload, constants, and the operations of
 * operations.ts. There are no other names, no loops and no assignments.
 */
import {
  filters,
  functions,
  methods,
  type Operation,
  type Operations,
  operators,
  tests,
} from "./operations.ts";
import { isTruthy, memberOf, mismatch, operandOf, quoted } from "./values.ts";

/** What a template reads. */
export interface Input {
  readonly value: unknown;
  /** The parsed payload; undefined if it is not JSON. */
  readonly json: unknown;
  /** The platform's own, such as `position`. A bigint is Python's int, and a number its float. */
  readonly variables?: Readonly<Record<string, unknown>> | undefined;
}

export type Expression = (input: Input) => unknown;

const depthMax = 32;
const token =
  /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|(?<=\.)\d+|\d+(?:\.\d+)?(?:e-?\d+)?|not\s+in\b|\w+|[=!<>]=|\/\/|\S/g;
const constants = new Map<string, unknown>([
  ["true", true],
  ["True", true],
  ["false", false],
  ["False", false],
  ["none", null],
  ["None", null],
]);
/** The position of each filter's argument `default`, the only one that may be named. */
const defaultPositions = new Map([
  ["float", 0],
  ["int", 0],
  ["multiply", 1],
  ["round", 2],
]);

/** @throws {CodecError} if the text is not in the supported subset. */
export function parseExpression(text: string, names: readonly string[]): Expression {
  const parser = new Parser(text.match(token) ?? [], names);
  const expression = parser.expression();
  parser.expect("");
  return expression;
}

function applied(operation: Operation, first: Expression, rest: readonly Expression[]): Expression {
  return (input) => operation(first(input), ...rest.map((each) => each(input)));
}

function negated(expression: Expression): Expression {
  return (input) => !isTruthy(expression(input));
}

const plain = (value: unknown): unknown => (typeof value === "bigint" ? Number(value) : value);
const absent: Expression = () => undefined;

class Parser {
  readonly #tokens: readonly string[];
  readonly #names: readonly string[];
  #index = 0;
  #depth = 0;

  constructor(tokens: readonly string[], names: readonly string[]) {
    this.#names = names;
    this.#tokens = tokens;
  }

  expression(): Expression {
    if (++this.#depth > depthMax) throw mismatch("it is nested too deeply");
    let result = this.#logical("or");
    if (this.#accept("if")) {
      const [yes, condition] = [result, this.#logical("or")];
      const no = this.#accept("else") ? this.expression() : absent;
      result = (input) => (isTruthy(condition(input)) ? yes(input) : no(input));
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
    return (input) => {
      const value = left(input);
      return isTruthy(value) === (word === "or") ? value : right(input);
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
      result = applied(this.#lookUp(table, this.#next()), result, [this.#binary(level + 1)]);
      // Python reads `a < b < c` as two comparisons, so a chain is left unsupported.
      if (level === 0) break;
    }
    return result;
  }

  #filtered(): Expression {
    const isNegative = this.#accept("-");
    const path = this.#path();
    let result: Expression = isNegative ? (input) => -operandOf(path(input)) : path;
    for (;;) {
      if (this.#accept("|")) {
        const name = this.#next();
        const filter = this.#lookUp(filters, name);
        const args = this.#accept("(") ? this.#list(")", defaultPositions.get(name)) : [];
        result = applied(filter, result, args);
      } else if (this.#accept("is")) {
        const isNegated = this.#accept("not");
        const test = applied(this.#lookUp(tests, this.#next().toLowerCase()), result, []);
        result = isNegated ? negated(test) : test;
      } else return result;
    }
  }

  #path(): Expression {
    let result = this.#primary();
    for (;;) {
      if (this.#accept("[")) {
        result = applied(memberOf, result, [this.expression()]);
        this.expect("]");
      } else if (this.#accept(".")) {
        const name = this.#next();
        if (!/^\w+$/.test(name)) throw this.#unsupported(name);
        const key = /^\d+$/.test(name) ? Number(name) : name;
        result = this.#accept("(")
          ? applied(this.#lookUp(methods, name), result, this.#list(")"))
          : applied(memberOf, result, [() => key]);
      } else return result;
    }
  }

  #primary(): Expression {
    const word = this.#next();
    if (word === "value") return (input) => plain(input.value);
    if (this.#names.includes(word)) return (input) => plain(input.variables?.[word]);
    if (word === "value_json") return (input) => input.json;
    if (word === "(") {
      const inner = this.expression();
      this.expect(")");
      return inner;
    }
    if (word === "[") {
      const items = this.#list("]");
      return (input) => items.map((item) => item(input));
    }
    if (functions.has(word) && this.#accept("(")) {
      const [first = absent, ...rest] = this.#list(")");
      return applied(this.#lookUp(functions, word), first, rest);
    }
    const constant = this.#constant(word);
    return () => constant;
  }

  #constant(word: string): unknown {
    if (constants.has(word)) return constants.get(word);
    if (/^\d/.test(word)) return Number(word);
    // Escapes other than these would need Python's rules.
    if (!/^(["'])(?:[^\\]|\\["'\\])*\1$/.test(word)) throw this.#unsupported(word);
    return word.slice(1, -1).replace(/\\(.)/g, "$1");
  }

  #list(end: string, defaultPosition?: number): Expression[] {
    const items: Expression[] = [];
    while (!this.#accept(end)) {
      if (items.length > 0) this.expect(",");
      if (defaultPosition !== undefined && this.#peek() === "default" && this.#peek(1) === "=") {
        this.#index += 2;
        while (items.length < defaultPosition) items.push(absent);
      }
      items.push(this.expression());
    }
    return items;
  }

  #lookUp(table: Operations, name: string): Operation {
    const operation = table.get(name);
    if (operation === undefined) throw this.#unsupported(name);
    return operation;
  }
}
