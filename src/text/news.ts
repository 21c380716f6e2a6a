/** Distinguishes new reports from repeats, so that callers can suppress the repeats. */

/**
 * How many subjects of one kind count as new. A peer can cause any number of subjects, for example
 * by inventing topics.
 */
const subjectsMax = 100;

export class News {
  readonly #said = new Map<string, Set<string>>();

  /** True once per `subject`, for the first hundred subjects of each `kind`. */
  isNew(kind: string, subject: string): boolean {
    let said = this.#said.get(kind);
    if (said === undefined) {
      said = new Set();
      this.#said.set(kind, said);
    }
    if (said.has(subject) || said.size >= subjectsMax) return false;
    said.add(subject);
    return true;
  }
}
