/** Limits how long a ganglion may take to close. */

import { startDeadline } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";

/** Calls `close` with a promise that resolves when the clock reaches `endsMs`. */
export async function closeWithin(
  endsMs: number,
  close: (lingerOver: Promise<void>) => Promise<void>,
): Promise<void> {
  const lingerOver = makeLatch();
  const timer = startDeadline(endsMs, lingerOver.open);
  try {
    await close(lingerOver.opened);
  } finally {
    timer.cancel();
  }
}
