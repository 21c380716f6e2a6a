/** Parses a template: text, `{{ expression }}`, and `{% if %}` with `elif` and `else`. */
import { templateLengthMax } from "../limits.ts";
import { type Expression, type Input, parseExpression } from "./expression.ts";
import { isTruthy, joined, mismatch, quoted, textOf } from "./values.ts";

/** @throws if the input does not fit the template. */
export type Template = (input: Input) => string;

const tag = /(\{\{.*?\}\}|\{%.*?%\})/s;

/** @throws {CodecError} if the template is not in the supported subset of Jinja. */
export function parseTemplate(source: string, names: readonly string[] = []): Template {
  if (source.length > templateLengthMax) throw mismatch("it is too long");
  // A minus sign in a tag removes the white space beside the tag.
  const trimmed = source.replace(/\s*(\{[{%])-/g, "$1").replace(/-([}%]\})\s*/g, "$1");
  const pieces = trimmed.split(tag).reverse();
  const [body, end] = parseBlock(pieces, names);
  if (end !== undefined) throw mismatch(`${quoted(end)} is not supported`);
  return (input) => body(input).trim();
}

/**
 * @param pieces The rest of the template, last piece first.
 * @returns Also the statement that has ended the block.
 */
function parseBlock(
  pieces: string[],
  names: readonly string[],
): readonly [Template, string | undefined] {
  const parts: Expression[] = [];
  const block: Template = (input) =>
    parts.reduce((text, part) => joined(text, textOf(part(input))), "");
  for (let piece = pieces.pop(); piece !== undefined; piece = pieces.pop()) {
    const text = piece;
    const inner = text.slice(2, -2).trim();
    if (!tag.test(text)) {
      if (/\{[{%#]/.test(text)) throw mismatch("it has a comment, or a tag without an end");
      if (text !== "") parts.push(() => text);
    } else if (text.startsWith("{{")) parts.push(parseExpression(inner, names));
    else if (/^if\b/.test(inner))
      parts.push(parseBranches(inner.slice("if".length), pieces, names));
    else return [block, inner];
  }
  return [block, undefined];
}

function parseBranches(
  conditionText: string,
  pieces: string[],
  names: readonly string[],
): Template {
  const condition = parseExpression(conditionText, names);
  const [yes, afterYes] = parseBlock(pieces, names);
  let end = afterYes;
  let no: Template = () => "";
  if (end === "else") [no, end] = parseBlock(pieces, names);
  else if (end !== undefined && /^elif\b/.test(end)) {
    [no, end] = [parseBranches(end.slice("elif".length), pieces, names), "endif"];
  }
  if (end === undefined) throw mismatch("it has no endif");
  if (end !== "endif") throw mismatch(`${quoted(end)} is not supported`);
  return (input) => (isTruthy(condition(input)) ? yes(input) : no(input));
}
