/** Prints JSON as a TypeScript literal, laid out as a code formatter would. */
import { columnsMax, keyOf, quoted } from "./escape.ts";

/**
 * @param indent The indentation of the line on which the literal begins.
 * @param taken The number of columns of that line that other text needs.
 */
export function literalOf(value: unknown, indent: string, taken: number): string {
  const line = inOneLine(value, columnsMax);
  if (line !== undefined && taken + line.length <= columnsMax) return line;
  const inner = `${indent}  `;
  if (Array.isArray(value)) {
    const elements = value.map((each) => `${inner}${literalOf(each, inner, inner.length + 1)},\n`);
    return `[\n${elements.join("")}${indent}]`;
  }
  if (typeof value !== "object" || value === null) return scalarOf(value);
  const members = Object.entries(value).map(([name, each]) => {
    const head = `${inner}${keyOfLiteral(name)}:`;
    const text = literalOf(each, inner, head.length + 2);
    const isTooLong = typeof each === "string" && head.length + text.length + 2 > columnsMax;
    return `${head}${isTooLong ? `\n${inner}  ` : " "}${text},\n`;
  });
  return `{\n${members.join("")}${indent}}`;
}

/**
 * @param columns The available width. Stopping there avoids printing a deep value again for each
 *   enclosing level.
 * @returns undefined if an array or an object does not fit, or has a part that always takes several
 *   lines.
 */
function inOneLine(value: unknown, columns: number): string | undefined {
  if (typeof value !== "object" || value === null) return scalarOf(value);
  const isList = Array.isArray(value);
  if (isList && value.length > 1 && value.every(hasSeveralParts)) return undefined;
  const parts: string[] = [];
  let rest = columns - "[]".length;
  for (const [name, each] of Object.entries(value)) {
    const head = isList ? "" : `${keyOfLiteral(name)}: `;
    rest -= head.length;
    const part = rest < 0 ? undefined : inOneLine(each, rest);
    if (part === undefined) return undefined;
    parts.push(head + part);
    rest -= part.length;
  }
  if (isList) return `[${parts.join(", ")}]`;
  return parts.length === 0 ? "{}" : `{ ${parts.join(", ")} }`;
}

function hasSeveralParts(value: unknown, _: number, all: readonly unknown[]): boolean {
  return (
    typeof value === "object" &&
    value !== null &&
    Array.isArray(value) === Array.isArray(all[0]) &&
    Object.keys(value).length > 1
  );
}

function scalarOf(value: unknown): string {
  return typeof value === "string" ? quoted(value) : JSON.stringify(value);
}

/** As a plain key in a literal, `__proto__` would set the prototype. */
function keyOfLiteral(name: string): string {
  return name === "__proto__" ? '["__proto__"]' : keyOf(name);
}
