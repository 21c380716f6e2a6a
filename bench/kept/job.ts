import type { Place } from "./rival.ts";

/** The job of a program that keeps values, or wants those of another one. */
export interface KeptJob extends Place {
  /**
   * `keeper`: halts itself when it is told to begin. `newcomer`: measures the time until all values are
   * there. `watcher`: reports when they may be out of date.
   */
  readonly role: "keeper" | "newcomer" | "watcher";
  readonly values: number;
  /** Whether the clock of a newcomer starts only once it is connected. */
  readonly isConnected: boolean;
}
