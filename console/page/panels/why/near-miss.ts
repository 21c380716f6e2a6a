/** Finds the letters in which two nearly equal names differ. */

export interface Run {
  readonly text: string;
  readonly isDifferent: boolean;
}

/** Splits `name` into runs, and marks those that are not in a longest common subsequence with `other`. */
export function runsOf(name: string, other: string): readonly Run[] {
  const [own, theirs] = [Array.from(name), Array.from(other)];
  const width = theirs.length + 1;
  const lengths = new Uint16Array((own.length + 1) * width);
  const common = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = own.length - 1; i >= 0; i--) {
    for (let j = theirs.length - 1; j >= 0; j--) {
      lengths[i * width + j] =
        own[i] === theirs[j]
          ? common(i + 1, j + 1) + 1
          : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }
  const runs: { text: string; isDifferent: boolean }[] = [];
  let j = 0;
  for (const [i, letter] of own.entries()) {
    while (j < theirs.length && letter !== theirs[j] && common(i, j + 1) > common(i + 1, j)) j++;
    const isDifferent = letter !== theirs[j];
    if (!isDifferent) j++;
    const last = runs.at(-1);
    if (last?.isDifferent === isDifferent) last.text += letter;
    else runs.push({ text: letter, isDifferent });
  }
  return runs;
}
