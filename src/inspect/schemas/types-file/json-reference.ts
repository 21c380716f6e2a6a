/** Tracks the scopes that `$id` and `$anchor` give to the references of a JSON Schema document. */
import { lookUp } from "../../../codec/json-schema/subschema.ts";

export type JsonObject = Readonly<Record<string, unknown>>;

/** The URL against which the references of a schema are resolved. */
export type Scope = string;

interface Found {
  readonly schema: unknown;
  readonly scope: Scope;
}

/** Finds schemas by JSON pointer, `$id` and `$anchor`. It never loads another document. */
export class References {
  readonly outermost: Scope = "plexo://schema/root";
  readonly #byUrl = new Map<string, Found>();
  readonly #idKeyword: string;

  constructor(root: unknown, idKeyword: string) {
    this.#idKeyword = idKeyword;
    this.#byUrl.set(this.outermost, { schema: root, scope: this.outermost });
  }

  /** Registers the names of a schema, and returns the scope inside it. */
  enter(schema: JsonObject, outer: Scope): Scope {
    const [id, $anchor] = [schema[this.#idKeyword], schema["$anchor"]];
    const [scope = outer, fragment] = typeof id === "string" ? split(id, outer) : [];
    const anchors = [fragment, $anchor].filter((each) => typeof each === "string" && each !== "");
    for (const url of [scope, ...anchors.map((each) => `${scope}#${String(each)}`)]) {
      if (!this.#byUrl.has(url)) this.#byUrl.set(url, { schema, scope: outer });
    }
    return scope;
  }

  /** @returns undefined if the document has no such schema. */
  find(reference: string, from: Scope): Found | undefined {
    const [scope, fragment = ""] = split(reference, from);
    if (scope === undefined) return undefined;
    if (fragment === "") return this.#byUrl.get(scope);
    if (!fragment.startsWith("/")) return this.#byUrl.get(`${scope}#${fragment}`);
    const schema = lookUp(this.#byUrl.get(scope)?.schema, `#${fragment}`);
    return schema === undefined ? undefined : { schema, scope };
  }
}

/** The document that a reference names, and the text after `#`. */
function split(reference: string, base: Scope): readonly [scope?: Scope, fragment?: string] {
  const [path = "", ...rest] = reference.split("#");
  if (path === "") return [base, rest.join("#")];
  return URL.canParse(path, base) ? [new URL(path, base).href, rest.join("#")] : [];
}
