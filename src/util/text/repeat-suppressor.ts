/** Distinguishes new reports from repeats, so that callers can suppress the repeats. */

/**
 * How many subjects of one kind count as new. A peer can cause any number of subjects, for example
 * by inventing topics.
 */
const subjectsMax = 100;

export class RepeatSuppressor {
  readonly #seen = new Map<string, Set<string>>();

  /** True once per `subject`, for the first hundred subjects of each `kind`. */
  isNew(kind: string, subject: string): boolean {
    let seen = this.#seen.get(kind);
    if (seen === undefined) {
      seen = new Set();
      this.#seen.set(kind, seen);
    }
    if (seen.has(subject) || seen.size >= subjectsMax) return false;
    seen.add(subject);
    return true;
  }
}
