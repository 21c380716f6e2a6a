/** PlayAll: runs cases, several at a time, and repeats those that may have failed for lack of time. */
import type { Playable } from "./playable.ts";
import type { Result } from "./report.ts";

export interface Played extends Result {
  readonly measured?: string | undefined;
}

/** If more cases fail, a slow machine is not the reason. */
const secondTriesMax = 10;

/**
 * Returns the results in the order of the cases. Failures are printed at once. The programs of a case
 * wait for each other only for a limited time, while others run beside them. So a failed case is
 * repeated alone, and that result counts.
 */
export async function playAll(
  waiting: readonly Playable[],
  atOnceMax: number,
): Promise<readonly Played[]> {
  const ended: Played[] = [];
  const queue = waiting.entries();
  const player = async (): Promise<void> => {
    for (const [index, each] of queue) ended[index] = await playOne(each);
  };
  await Promise.all(Array.from({ length: atOnceMax }, player));
  const failed = [...waiting.entries()].filter(([index]) => ended[index]?.ok === false);
  if (failed.length > secondTriesMax) return ended;
  for (const [index, each] of failed) {
    if (each.runsOnce === true) continue;
    const again = await playOne(each);
    if (again.ok) console.log(`passed at its second try, alone: ${each.name}`);
    ended[index] = again;
  }
  return ended;
}

async function playOne(playable: Playable): Promise<Played> {
  const { name } = playable;
  try {
    return { name, ok: true, detail: "", measured: (await playable.play()) ?? undefined };
  } catch (error) {
    // Any error is a failure of this case, and the next one still runs.
    const detail = error instanceof Error ? error.message : String(error);
    console.log(`failed: ${name}: ${detail}`);
    return { name, ok: false, detail };
  }
}
