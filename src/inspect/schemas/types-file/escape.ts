/** Escapes untrusted text for use as a string, a key or a comment in generated code. */

/** The maximum line width. */
export const columnsMax = 100;

/** Invisible characters, including those that reverse the text direction or end a line. */
const invisible = /[\p{C}\p{Zl}\p{Zp}]/gu;

/** A string literal, in the quotes that need fewer escapes. */
export function quoted(text: string): string {
  const inner = JSON.stringify(text)
    .slice(1, -1)
    .replaceAll('\\"', '"')
    .replace(invisible, escaped);
  const isSingle = countOf(text, '"') > countOf(text, "'");
  return isSingle ? `'${inner.replaceAll("'", "\\'")}'` : `"${inner.replaceAll('"', '\\"')}"`;
}

/** A string literal that keeps its lines. */
export function templateOf(text: string): string {
  const inner = text.replace(/[\\`]|\$\{/g, "\\$&").replace(/(?!\n)[\p{C}\p{Zl}\p{Zp}]/gu, escaped);
  return `\`${inner}\``;
}

function countOf(text: string, character: string): number {
  return text.split(character).length - 1;
}

function escaped(character: string): string {
  const units = Array.from({ length: character.length }, (_, at) => character.charCodeAt(at));
  return units.map((unit) => `\\u${unit.toString(16).padStart(4, "0")}`).join("");
}

/** The name of a property, in quotes where it needs them. */
export function keyOf(name: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(name) ? name : quoted(name);
}

/**
 * Returns a doc comment with a paragraph for each text. No text can close the comment, or give the
 * compiler a directive, which begins with `@`.
 * @returns No lines if all texts are empty.
 */
export function commentOf(paragraphs: readonly string[], indent = ""): readonly string[] {
  const wrapped = paragraphs
    .map((text) => wrap(escapeComment(text), columnsMax - indent.length - " * ".length))
    .filter((lines) => lines.length > 0);
  const lines = wrapped.flatMap((each, at) => (at === 0 ? each : ["", ...each]));
  const [first] = lines;
  if (first === undefined) return [];
  if (lines.length === 1 && indent.length + first.length + "/**  */".length <= columnsMax) {
    return [`${indent}/** ${first} */`];
  }
  return [`${indent}/**`, ...lines.map((line) => `${indent} * ${line}`.trimEnd()), `${indent} */`];
}

function escapeComment(text: string): string {
  const escapedText = text.replace(invisible, " ").replaceAll("*/", "*\\/").replaceAll("@", "\\@");
  // This package name is not a directive, and users copy it.
  return escapedText.replaceAll("\\@bufbuild/protobuf", "@bufbuild/protobuf");
}

function wrap(text: string, columns: number): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(/\s+/).filter((each) => each !== "")) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= columns) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else lines.push(word);
  }
  return lines;
}
