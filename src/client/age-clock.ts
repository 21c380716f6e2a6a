/** The clock for the ages of a client's values. */
import { systemClock } from "../io/clock.ts";
import { pageLocation } from "../io/websocket.ts";

const sleepMsMin = 1_000;

/**
 * The monotonic clock stops while a phone or laptop sleeps, so a page adds forward jumps of the wall
 * clock. Elsewhere, such a jump is more likely that of a device that has just learned the time.
 */
export function makeAgeClock(): () => number {
  const isPage = pageLocation() !== undefined;
  let lastOffsetMs = Infinity;
  let sleptMs = 0;
  return () => {
    const nowMs = systemClock.nowMs();
    if (!isPage) return nowMs;
    const offsetMs = Date.now() - nowMs;
    if (offsetMs - lastOffsetMs > sleepMsMin) sleptMs += offsetMs - lastOffsetMs;
    lastOffsetMs = offsetMs;
    return nowMs + sleptMs;
  };
}
