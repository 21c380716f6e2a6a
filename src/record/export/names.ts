/** Valid and distinct names for columns, sheets and files. */

/** Numbers repeated names. It ignores case, as Excel and some file systems do. */
export class UniqueNames {
  readonly #taken = new Set<string>();
  /** So that thousands of programs with one name do not each try all numbers. */
  readonly #lastNumbers = new Map<string, number>();
  readonly #lengthMax: number;
  readonly #joiner: string;

  constructor(lengthMax: number = Infinity, joiner = " #") {
    this.#lengthMax = lengthMax;
    this.#joiner = joiner;
  }

  take(wanted: string): string {
    for (let number = (this.#lastNumbers.get(wanted) ?? 0) + 1; ; number += 1) {
      const suffix = number === 1 ? "" : `${this.#joiner}${number}`;
      const name = shortened(wanted, this.#lengthMax - suffix.length) + suffix;
      const folded = name.normalize().toUpperCase();
      if (this.#taken.has(folded)) continue;
      this.#taken.add(folded);
      this.#lastNumbers.set(wanted, number);
      return name;
    }
  }
}

/** Never splits a surrogate pair. */
export function shortened(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : text.slice(0, lengthMax).replace(/[\ud800-\udbff]$/, "");
}

/** Returns `path` for one topic. For several, it inserts each topic before the extension. */
export function csvPathsOf(path: string, topics: readonly string[]): readonly string[] {
  if (topics.length === 1) return [path];
  const extension = /\.csv$/i.exec(path)?.[0];
  const stem = extension === undefined ? path : path.slice(0, -extension.length);
  const names = new UniqueNames(Infinity, "-");
  return topics.map((topic) => {
    let name = topic.replace(/[^\p{L}\p{N}._-]/gu, "_");
    // A file name has at most 255 bytes. The end of a topic names the type, so that part stays.
    while (new TextEncoder().encode(name).length > 150) name = name.replace(/^./u, "");
    return `${stem}.${names.take(name)}${extension ?? ".csv"}`;
  });
}

/** Returns the type's name, with as much of its namespace as tells it from the other topics. */
export function sheetNameOf(topic: string, topics: readonly string[]): string {
  const tailOf = (each: string, count: number): string =>
    each.split(".").slice(0, -1).slice(-count).join(".") || each;
  const name = tailOf(topic, 1);
  const isShared = topics.some((other) => other !== topic && tailOf(other, 1) === name);
  const valid = (isShared ? tailOf(topic, 2) : name).replace(
    /[[\]:*?/\\'\p{C}]|_(?=x[\da-f]{4}_)/giu,
    "-",
  );
  // Excel reserves "History".
  return /^(?:history)?$/i.test(valid) ? `${valid}_` : valid;
}
