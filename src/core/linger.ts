/** Limits how long a ganglion may take to close. */

import { startDeadline, systemClock } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";

/** At most this much of the time for closing is reserved for sending what handlers have left. */
const sendingMsMax = 100;

/** When running handlers must have finished, so that their last messages can leave by `endsMs`. */
export function handlersEndMs(endsMs: number): number {
  return endsMs - Math.min(sendingMsMax, (endsMs - systemClock.nowMs()) / 10);
}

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
