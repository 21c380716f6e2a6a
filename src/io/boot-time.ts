/** Tells a setting of the wall clock from a wake from sleep. */
import os from "node:os";

/** How long the machine has been up, including sleep. */
export function machineUptimeMs(): number | undefined {
  try {
    return Math.round(1_000 * os.uptime());
  } catch {
    // A sandbox may deny it.
    return undefined;
  }
}

/** Only a setting of the clock changes this time. */
function bootTimeMs(): number {
  return Date.now() - (machineUptimeMs() ?? Number.NaN);
}

const firstBootTimeMs = bootTimeMs();

/** How far the wall clock has been set ahead since this module was loaded, within a second; NaN if unknown. */
export function clockSetMs(): number {
  return bootTimeMs() - firstBootTimeMs;
}
