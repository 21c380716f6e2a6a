/** Progress: the positions of two counters that all workers share, as 32-bit integers. */

/** The number of schedules that were started. */
export const takenAt = 0;
/** The number of failed schedules. */
export const failedAt = 1;
export const progressBytes = 8;

/** The task of a worker. */
export interface Order {
  /** The seed of the first schedule. The others follow. */
  readonly firstSeed: number;
  readonly schedules: number;
  /** All workers end when this many schedules have failed. */
  readonly failuresMax: number;
  /** The counters that all workers share. */
  readonly progress: SharedArrayBuffer;
}
