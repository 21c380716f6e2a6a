/** Sends the close notice of a plexus and its nested plexuses once their transports are open. */
import { nextRealTask, systemClock } from "../../io/clock.ts";

/** Enough to join a multicast group or to connect. An unreachable address is not awaited longer. */
const openingMsMax = 500;
const stepMs = 10;

/** The control router of a closing plexus. */
export interface ClosingRouter {
  /** True while the notice must be broadcast, because some subscribers may not be known yet. */
  readonly isNewSender: boolean;
  /** True while one of its transports cannot reach all peers yet. */
  readonly isOpening: boolean;
  /** Announces that its kept values are stale. It still forwards the control messages of others. */
  sendCloseNotice(): void;
}

/** @param endsMs The deadline for closing. At least half of the time is left for the transports. */
export async function sendCloseNotices(
  all: readonly ClosingRouter[],
  endsMs: number,
): Promise<void> {
  const startedMs = systemClock.nowMs();
  const untilMs = startedMs + Math.min(openingMsMax, (endsMs - startedMs) / 2);
  const isTooEarly = (): boolean =>
    all.some(({ isNewSender }) => isNewSender) && all.some(({ isOpening }) => isOpening);
  while (isTooEarly() && systemClock.nowMs() < untilMs) await pause(stepMs);
  for (const each of all) each.sendCloseNotice();
  // A notice takes a few microtasks to pass between nested plexuses.
  if (all.length > 1) await nextRealTask();
}

function pause(delayMs: number): Promise<void> {
  return new Promise((resolve) => systemClock.startTimer(delayMs, resolve));
}
