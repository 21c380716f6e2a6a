/** Lets periodic timers fire together. In an idle process, waking up costs more than their work. */
import { systemClock } from "./clock.ts";

/** The delay until a multiple of the interval. It differs from the interval by at most half. */
export function alignedDelayMs(intervalMs: number): number {
  return Math.ceil(1.5 * intervalMs - ((systemClock.nowMs() + intervalMs / 2) % intervalMs));
}
