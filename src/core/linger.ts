/** Limits how long a ganglion may take to close. */

import { startDeadline, systemClock } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";

/** At most this much of the time for closing is reserved for sending what handlers have left. */
const sendingMsMax = 100;

/** Without `lingerMs`, running request handlers get the rest of their timeout, but at most this. */
export const handlersMsMax = 10_000;
/** Without `lingerMs`, sending ends when the peers have taken nothing for this long. */
const idleMsMax = 5_000;
const checkMs = 250;

/** How a closing transport gets on with its remaining messages. */
export interface Sending {
  /** Changes while the peers take them. */
  readonly progress: number;
  /** Whether a connected peer has yet to confirm some. If that is unknown, only progress prolongs the close. */
  readonly isAwaited: boolean | undefined;
}

/** When running handlers must have finished, so that their last messages can leave by `endsMs`. */
export function handlersEndMs(endsMs: number): number {
  return endsMs - Math.min(sendingMsMax, (endsMs - systemClock.nowMs()) / 10);
}

/**
 * Calls `close` with a promise that resolves when the clock reaches `endsMs`.
 * @param sending If given, the promise also waits until the progress ends.
 */
export async function closeWithin(
  endsMs: number,
  close: (lingerOver: Promise<void>) => Promise<void>,
  sending?: () => Sending,
): Promise<void> {
  const lingerOver = makeLatch();
  let last = sending?.();
  // Counting checks keeps a pause of this process from looking like an idle peer.
  let checksLeft = last?.isAwaited === true ? idleMsMax / checkMs : 0;
  const check = (): void => {
    const { progress } = last ?? {};
    last = sending?.();
    checksLeft = last?.progress === progress ? checksLeft - 1 : idleMsMax / checkMs;
    const isIdle = checksLeft <= 0 || last?.isAwaited === false;
    if (isIdle && systemClock.nowMs() >= endsMs) lingerOver.open();
    else timer = systemClock.startTimer(checkMs, check);
  };
  let timer =
    sending === undefined
      ? startDeadline(endsMs, lingerOver.open)
      : systemClock.startTimer(checkMs, check);
  try {
    await close(lingerOver.opened);
  } finally {
    timer.cancel();
  }
}
