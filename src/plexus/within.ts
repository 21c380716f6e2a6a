/** A bounded wait for something that may never happen, such as a server coming back. */
import { systemClock } from "../io/clock.ts";
import { makeGate } from "../waiting/gate.ts";

/** After this time, an unconfirmed subscription counts as being in effect. */
export const inEffectMsMax = 2_000;

/** Resolves when the promise settles, or after `timeoutMs`. */
export async function within(timeoutMs: number, promise: Promise<void>): Promise<void> {
  const tooLate = makeGate();
  const timer = systemClock.startTimer(timeoutMs, tooLate.open);
  timer.unref();
  await Promise.race([promise.catch(() => {}), tooLate.opened]);
  timer.cancel();
}
