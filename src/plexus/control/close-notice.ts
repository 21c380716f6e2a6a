/** Goodbye: the last words of a plexus and of those inside it, said when they can be heard. */
import { systemClock } from "../../io/clock.ts";

/** Joining a group or connecting takes less; an address that does not answer is not waited for. */
const patienceMs = 500;
const stepMs = 10;

/** The kept values of one plexus. */
export interface Leaving {
  /** True while its goodbye has to go to all, because some followers may not be known yet. */
  readonly isNewSender: boolean;
  /** True while one of its transports would not carry that to all. */
  readonly isOpening: boolean;
  /** Says that what it keeps is no longer valid. What others say is still passed on. */
  goodbye(): void;
}

/** @param endsMs When the time to close is over. Half of it is left for the transports. */
export async function sayGoodbye(all: readonly Leaving[], endsMs: number): Promise<void> {
  const startedMs = systemClock.nowMs();
  const untilMs = startedMs + Math.min(patienceMs, (endsMs - startedMs) / 2);
  const isTooEarly = (): boolean =>
    all.some(({ isNewSender }) => isNewSender) && all.some(({ isOpening }) => isOpening);
  while (isTooEarly() && systemClock.nowMs() < untilMs) await pause(stepMs);
  for (const each of all) each.goodbye();
  // From plexus to plexus it takes some microtasks.
  if (all.length > 1) await pause(0);
}

function pause(delayMs: number): Promise<void> {
  return new Promise((resolve) => systemClock.startTimer(delayMs, resolve));
}
