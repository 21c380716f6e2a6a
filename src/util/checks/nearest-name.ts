/** Finds the closest match for a misspelt name, by edit distance. */

/**
 * Limits the work: comparing long names takes a millisecond, and there may be any number of topics.
 */
export const comparedMax = 1_000;

/**
 * Returns the candidate that is closest to `name` and differs in at most a third of its letters.
 * Only the first thousand candidates are compared.
 */
export function nearest(name: string, names: readonly string[]): string | undefined {
  let best: string | undefined;
  let leastEdits = Number.POSITIVE_INFINITY;
  for (const candidate of names.slice(0, comparedMax)) {
    const edits = countEdits(...withoutCommonPrefix(name.toLowerCase(), candidate.toLowerCase()));
    if (edits * 3 > Math.max(name.length, candidate.length) || edits >= leastEdits) continue;
    best = candidate;
    leastEdits = edits;
  }
  return best;
}

/** Strips the common prefix, because most topics share a namespace. */
function withoutCommonPrefix(one: string, other: string): [string, string] {
  let start = 0;
  while (start < one.length && one[start] === other[start]) start += 1;
  return [one.slice(start), other.slice(start)];
}

/**
 * The edit distance: insertions, deletions, substitutions and adjacent swaps (optimal string
 * alignment).
 */
function countEdits(from: string, to: string): number {
  // `row` has the distances from the letters of `from` so far to each prefix of `to`. `rowBefore`
  // is the previous row.
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  let rowBefore: number[] = [];
  let letterBefore: string | undefined;
  let last = to.length;
  for (const letter of from) {
    let diagonal = 0;
    const next = row.map((above, index) => {
      const replaced = diagonal + (to[index - 1] === letter ? 0 : 1);
      const isSwap = to[index - 1] === letterBefore && to[index - 2] === letter;
      const swapped = (isSwap ? rowBefore[index - 2] : undefined) ?? Number.POSITIVE_INFINITY;
      last = index === 0 ? above + 1 : Math.min(above + 1, last + 1, replaced, swapped + 1);
      diagonal = above;
      return last;
    });
    [rowBefore, row, letterBefore] = [row, next, letter];
  }
  return last;
}
