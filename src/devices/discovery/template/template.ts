/** Parses a template: text, `{{ expression }}`, `{% set %}`, and `{% if %}` with `elif` and `else`. */
import { templateLengthMax } from "../limits.ts";
import { type Context, type Expression, type Input, Parser, type Scope } from "./expression.ts";
import { isTruthy, strOf, UndefinedError } from "./python.ts";
import { joined, mismatch, quoted, space, stripped, UnknownStateError, work } from "./values.ts";

/** @throws if the input does not fit the template. */
export type Template = (input: Input) => string;

/** Text, or a tag. */
type Piece = string | { readonly isStatement: boolean; readonly tokens: readonly string[] };

const token =
  /\s*("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|(?<=\.)\d+|\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|not\s+in\b|[\p{L}\w]+|[=!<>]=|\/\/|\S)/suy;

/** @throws {CodecError} if the template is not in the supported subset of Jinja. */
export function parseTemplate(source: string, variables: readonly string[] = []): Template {
  if (source.length > templateLengthMax) throw mismatch("it is too long");
  const pieces = piecesOf(source.replace(/\r\n?/g, "\n")).reverse();
  if (pieces.length === 1) return () => stripped(source);
  const names = new Set(["value", "value_json", ...variables]);
  const [body, end] = parseBlock(pieces, { names, hasMarkup: false });
  if (end !== undefined) throw mismatch(`${quoted(end.join(" "))} is not supported`);
  const readsJson = source.includes("value_json");
  return (input) => {
    work.amount = 0;
    const scope: Scope = new Map(Object.entries(input.variables ?? {}));
    scope.set("value", input.value).set("value_json", readsJson ? input.json : undefined);
    return stripped(strOf(body(scope)));
  };
}

/**
 * Reads the template's result. If the template fails on a missing field, reads the whole payload
 * instead, as most of Home Assistant's platforms do. @throws the template's error if neither fits.
 */
export function readLeniently<T>(template: Template, input: Input, read: (text: string) => T): T {
  try {
    return read(template(input));
  } catch (cause) {
    if (!(cause instanceof UndefinedError)) throw cause;
    try {
      return read(strOf(input.value));
    } catch (second) {
      throw second instanceof UnknownStateError ? second : cause;
    }
  }
}

function piecesOf(source: string): Piece[] {
  const pieces: Piece[] = [];
  let rest = source;
  // A minus sign in a tag removes the white space beside the tag.
  const start = new RegExp(`${space.source}*\\{[{%#]-|\\{[{%#]`, "u");
  for (let match = start.exec(rest); match !== null; match = start.exec(rest)) {
    if (match[0].includes("#")) throw mismatch("it has a comment");
    const isStatement = match[0].includes("%");
    const close = isStatement ? "%\\}" : "\\}\\}";
    const end = new RegExp(`^\\s*(?:-${close}${space.source}*|${close})`, "u");
    const tokens: string[] = [];
    pieces.push(rest.slice(0, match.index), { isStatement, tokens });
    token.lastIndex = match.index + match[0].length;
    // Within a dict, two braces do not end the tag.
    for (let depth = 0; depth > 0 || !end.test(rest.slice(token.lastIndex)); ) {
      const word = token.exec(rest)?.[1];
      if (word === undefined) throw mismatch("it has a tag without an end");
      depth += Number(word === "{") - Number(word === "}");
      tokens.push(word);
    }
    rest = rest.slice(token.lastIndex).replace(end, "");
  }
  return [...pieces, rest];
}

/** Parses all tokens of a tag. */
function parseTag(
  tokens: readonly string[],
  context: Context,
  part: "assignment" | "condition" | "expression",
): Expression {
  const parser = new Parser(tokens, context);
  const expression = parser[part]();
  parser.expect("");
  return expression;
}

/**
 * @param pieces The rest of the template, last piece first.
 * @returns Also the tokens of the statement that has ended the block.
 */
function parseBlock(pieces: Piece[], context: Context): [Expression, (readonly string[])?] {
  const parts: Expression[] = [];
  const block: Expression = (scope) =>
    parts.reduce((text, part) => joined(text, strOf(part(scope))), "");
  for (let next = pieces.pop(); next !== undefined; next = pieces.pop()) {
    const piece = next;
    if (typeof piece === "string") parts.push(() => piece);
    else if (piece.isStatement) {
      const [word, ...rest] = piece.tokens;
      if (word === "if") parts.push(parseBranches(rest, pieces, context));
      else if (word === "set") parts.push(parseTag(rest, context, "assignment"));
      else return [block, piece.tokens];
    } else parts.push(parseTag(piece.tokens, context, "expression"));
  }
  return [block];
}

function parseBranches(tokens: readonly string[], pieces: Piece[], context: Context): Expression {
  const condition = parseTag(tokens, context, "condition");
  const [yes, afterYes] = parseBlock(pieces, context);
  let end = afterYes;
  let no: Expression = () => "";
  if (end?.join() === "else") [no, end] = parseBlock(pieces, context);
  else if (end?.[0] === "elif")
    [no, end] = [parseBranches(end.slice(1), pieces, context), ["endif"]];
  if (end === undefined) throw mismatch("it has no endif");
  if (end.join() !== "endif") throw mismatch(`${quoted(end.join(" "))} is not supported`);
  return (scope) => (isTruthy(condition(scope)) ? yes(scope) : no(scope));
}
