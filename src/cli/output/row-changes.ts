/** Diffs successive sets of rows into JSON lines: one for each row that is new, changed or gone. */

export class RowChanges<Row extends object> {
  readonly #key: keyof Row & string;
  /** The last line of each row, by its key. */
  #lastLines: ReadonlyMap<unknown, string> = new Map();

  /** @param key The member that identifies a row. */
  constructor(key: keyof Row & string) {
    this.#key = key;
  }

  /** Returns a JSON object for each difference from the rows of the last call. */
  diff(rows: readonly Row[]): readonly string[] {
    const previous = this.#lastLines;
    const current = new Map(rows.map((row) => [row[this.#key], JSON.stringify(row)]));
    this.#lastLines = current;
    const gone = [...previous.keys()].filter((key) => !current.has(key as Row[keyof Row & string]));
    const changed = [...current].filter(([key, line]) => previous.get(key) !== line);
    return [
      ...gone.map((key) => JSON.stringify({ [this.#key]: key, isGone: true })),
      ...changed.map(([, line]) => line),
    ];
  }
}
