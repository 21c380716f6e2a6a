/** A bounded wait for something that may never happen, such as a server coming back. */
import { systemClock } from "../io/clock.ts";
import { makeLatch } from "../util/waiting/latch.ts";

/** After this time, an unconfirmed subscription counts as being in effect. */
export const inEffectMsMax = 2_000;

/** Resolves when the promise settles, or after `timeoutMs`. */
export async function waitAtMost(timeoutMs: number, promise: Promise<void>): Promise<void> {
  const timeout = makeLatch();
  const timer = systemClock.startTimer(timeoutMs, timeout.open);
  timer.unref();
  await Promise.race([promise.catch(() => {}), timeout.opened]);
  timer.cancel();
}
