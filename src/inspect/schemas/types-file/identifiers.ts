/** Turns arbitrary names from the network into unique TypeScript identifiers. */

/** Keywords, globals, and the names that the generated file imports or uses in its functions. */
const reserved = new Set(
  (
    "__esModule any arguments as async await bigint boolean break case catch class const continue debugger " +
    "declare default delete do else enum eval export extends false finally for from function get " +
    "if implements import in infer instanceof interface intrinsic is keyof let module namespace never new " +
    "null number object of package private protected public readonly require return satisfies " +
    "set static string super switch symbol this throw true try type typeof undefined unique " +
    "unknown var void while with yield exports globalThis " +
    "Array Date Error Infinity Math NaN Object Promise Uint8Array " +
    "Codec GenMessage Namespace Neuron avroCodec bytesCodec capnpCodec cborCodec codec common compressedCodec " +
    "jsonCodec jsonSchemaCodec messageSchema msgpackCodec protobuf protobufCodec stringCodec"
  ).split(" "),
);

// Letters added after Unicode 12.1, which TypeScript 5.4 does not know, and the blocks that are
// still growing.
const tooNew = (
  "860-89f 8b5 8be-8d2 b55 c3c c5c-c5d cdc-cdd cf3 d04 d81 ece 170d 1715 171f 180f 1ab0-1aff 1b4c " +
  "1c80-1c8f 1dfa 200c-200d 2c2f 2c5f 30fb 31bb-31bf 4db6-4dbf 9ff0-9fff a7c0-a7ff a82c ab68-ab69 ff65 " +
  "10000-10ffff"
).replace(/\w+/g, "\\u{$&}");
const invalidCharacters = new RegExp(`[^\\p{ID_Continue}$]|[${tooNew}]`, "gu");

/** Replaces the characters that an identifier cannot contain with `_`. */
export function identifierOf(text: string): string {
  const fit = text.replace(invalidCharacters, "_");
  return /^[\p{ID_Start}_$]/u.test(fit) ? fit : `_${fit}`;
}

/** Whether a member of this name can be destructured into a variable of the same name. */
export function isPlainVariable(name: string): boolean {
  return /^[A-Za-z][A-Za-z0-9_]*$/.test(name) && !reserved.has(name);
}

/** Joins words so that each but the first begins with a capital: `dev`, `my-brewery` → `devMyBrewery`. */
export function camelJoin(words: readonly string[]): string {
  return words
    .flatMap((word) => word.replace(invalidCharacters, "_").split("_"))
    .filter((word) => word !== "")
    .map((word, at) => (at === 0 ? word : capitalize(word)))
    .join("");
}

export function capitalize(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

/** The identifiers that are in use in one file. */
export class Names {
  readonly #taken = new Set(reserved);
  /** The last suffix of each name, so that the next free one is found immediately. */
  readonly #counts = new Map<string, number>();

  /** Takes the name or, if it is in use, the name with the next free numeric suffix. */
  take(wanted: string): string {
    const name = identifierOf(wanted);
    let count = this.#counts.get(name) ?? 1;
    let free = count === 1 ? name : `${name}_${count}`;
    while (this.#taken.has(free)) {
      count += 1;
      free = `${name}_${count}`;
    }
    this.#counts.set(name, count);
    this.#taken.add(free);
    return free;
  }
}
