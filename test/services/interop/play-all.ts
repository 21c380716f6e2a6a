/** PlayAll: runs cases, several at a time. */

import type { CaseResult } from "../../support/case-report.ts";
import type { Playable } from "./playable.ts";

export interface Played extends CaseResult {
  readonly measured?: string | undefined;
}

/** Returns the results in the order of the cases. Failures are printed at once. */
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
