/** Limits how long a ganglion may take to close. */

import { systemClock } from "../io/clock.ts";
import { makeGate } from "../waiting/gate.ts";

/** Calls `close` with a promise that resolves when the clock reaches `endsMs`. */
export async function closeWithin(
  endsMs: number,
  close: (lingerOver: Promise<void>) => Promise<void>,
): Promise<void> {
  const lingerOver = makeGate();
  const timer = systemClock.startTimer(endsMs - systemClock.nowMs(), lingerOver.open);
  try {
    await close(lingerOver.opened);
  } finally {
    timer.cancel();
  }
}
