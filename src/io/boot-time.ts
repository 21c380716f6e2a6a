/** Tells a setting of the wall clock from a wake from sleep. */
import { uptime } from "node:os";

/** The uptime includes sleep, so only a setting of the clock changes this time. */
function bootTimeMs(): number {
  try {
    return Date.now() - 1_000 * uptime();
  } catch {
    // A sandbox may deny it.
    return Number.NaN;
  }
}

const firstBootTimeMs = bootTimeMs();

/** How far the wall clock has been set ahead since this module was loaded, within a second; NaN if unknown. */
export function clockSetMs(): number {
  return bootTimeMs() - firstBootTimeMs;
}
