/** Lets periodic timers fire together. In an idle process, waking up costs more than their work. */
import { systemClock } from "./clock.ts";

const gridMs = 250;

/** Changes a delay of at least 250 ms by up to 125 ms, so that it ends on a common grid. */
export function alignedDelayMs(delayMs: number): number {
  const nowMs = systemClock.nowMs();
  return Math.ceil(Math.round((nowMs + delayMs) / gridMs) * gridMs - nowMs);
}
