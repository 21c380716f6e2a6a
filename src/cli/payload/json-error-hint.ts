/** Explains why a line is not one JSON text, and suggests a fix. */

/** Typed or pasted in place of `"`, which shells and word processors replace. */
const otherQuotes = /['\u2018-\u201f\u00ab\u00bb]/;

/**
 * Names the likely mistake.
 * @param parserError The message of `JSON.parse` for `line`.
 */
export function explainJsonError(line: string, parserError: string): string {
  const text = line.trimEnd();
  const position = positionOf(text, parserError);
  if (/after JSON at/.test(parserError)) {
    return explainSurplus(text, text.slice(position).trimStart());
  }
  if (endsTooEarly(text, parserError)) {
    return "the value is incomplete; it lacks a closing quote or bracket";
  }
  if (!/^\s*(?:["\d{[]|-\d|(?:true|false|null)\b)/.test(text)) {
    const isQuoted = otherQuotes.test(text.trimStart().charAt(0));
    return `${parserError}; ${isQuoted ? quotesAdvice : titleAdvice}`;
  }
  const before = text.slice(0, position).trimEnd().at(-1);
  // V8 names either the position or the character.
  const found = /Unexpected token '(.)'/u.exec(parserError)?.[1] ?? text.charAt(position);
  if (found === /,\s*([}\]])/.exec(text)?.[1]) {
    return `JSON allows no comma before ${found}; leave it out`;
  }
  const isName = before === "{" || before === ",";
  return isName || otherQuotes.test(found) ? `${parserError}; ${quotesAdvice}` : parserError;
}

/** Whether the parser has found no mistake before the end of the line. */
export function endsTooEarly(line: string, parserError: string): boolean {
  const text = line.trimEnd();
  return (
    / at position |end of JSON/.test(parserError) && positionOf(text, parserError) >= text.length
  );
}

/** V8 names no position when the text ends too early. */
function positionOf(text: string, parserError: string): number {
  return Number(/ at position (\d+)/.exec(parserError)?.[1] ?? text.length);
}

const quotesAdvice =
  'names and strings need double quotes ("), and an object or a list needs none around it';
const tableAdvice = "convert a table to JSON with: mlr --icsv --ojsonl cat";
const titleAdvice =
  "each line has to be a JSON value, so leave out titles and comments; " +
  `plain text needs a topic that ends in string_UTF-8, and ${tableAdvice}`;

function explainSurplus(text: string, surplus: string): string {
  if (/^,\s*$/.test(surplus)) {
    return "a comma follows the value; leave out the commas between lines";
  }
  if (surplus.startsWith(",")) {
    const isTable = !/^\s*[{[]/.test(text);
    const remedy = isTable ? tableAdvice : "give each a line of its own, without commas between";
    return `more than one value on this line; ${remedy}`;
  }
  return "more than one value on this line; jq -c . writes each value on a line of its own";
}
