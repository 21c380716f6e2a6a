/** Works on valid JSON as text, because `JSON.parse` rounds large integers. */

const token = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
/** Limits the cost of deeply nested values. */
const pathLengthMax = 300;
const indentMax = 20;

export interface Token {
  readonly text: string;
  readonly kind: "punctuation" | "name" | "value";
  /** Of a value: where it is, such as `cone.axes.0`. */
  readonly path: string;
  /** How many objects and arrays enclose it. */
  readonly depth: number;
}

export function tokensOf(json: string): readonly Token[] {
  const texts = json.match(token) ?? [];
  const open: { readonly prefix: string; member: string | number }[] = [];
  return texts.map((text, index): Token => {
    const parent = open.at(-1);
    const path = parent ? `${parent.prefix}${parent.member}`.slice(-pathLengthMax) : "";
    const depth = open.length;
    if (text === "{" || text === "[") {
      open.push({ prefix: parent ? `${path}.` : "", member: text === "[" ? 0 : "" });
    } else if (text === "}" || text === "]") {
      open.pop();
    } else if (text === ",") {
      if (typeof parent?.member === "number") parent.member++;
    } else if (parent && texts[index + 1] === ":") {
      // Doubled dots keep the name "a.b" apart from the nested field a.b.
      parent.member = text.slice(1, -1).replaceAll(".", "..");
      return { text, kind: "name", path, depth };
    } else if (text !== ":") {
      return { text, kind: "value", path, depth };
    }
    return { text, kind: "punctuation", path, depth: Math.min(depth, open.length) };
  });
}

/** Returns the white space that belongs between two tokens. */
export function spaceBetween(before: Token | undefined, next: Token, isIndented: boolean): string {
  if (before === undefined) return "";
  if (before.text === ":") return " ";
  const opens = before.text === "{" || before.text === "[";
  const closes = next.text === "}" || next.text === "]";
  if (before.text !== "," && opens === closes) return "";
  if (isIndented) return `\n${"  ".repeat(Math.min(next.depth, indentMax))}`;
  return before.text === "," ? " " : "";
}

export function indented(json: string): string {
  return tokensOf(json)
    .map((each, index, all) => spaceBetween(all[index - 1], each, true) + each.text)
    .join("");
}

export function compact(json: string): string {
  return (json.match(token) ?? []).join("");
}

/** Returns the JSON of each member of an object; undefined if `json` is no object. */
export function membersOf(json: string): ReadonlyMap<string, string> | undefined {
  const tokens = tokensOf(json);
  if (tokens[0]?.text !== "{") return undefined;
  const members = new Map<string, string>();
  let name = "";
  for (const { text, kind, depth } of tokens.slice(1, -1)) {
    if (depth === 1 && kind === "name") {
      name = String(JSON.parse(text));
      members.set(name, "");
    } else if (depth > 1 || (text !== ":" && text !== ",")) {
      members.set(name, `${members.get(name)}${text}`);
    }
  }
  return members;
}

/** Returns why `text` is not JSON; undefined if it is. */
export function syntaxErrorOf(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (cause) {
    return cause instanceof Error ? cause.message : String(cause);
  }
}
