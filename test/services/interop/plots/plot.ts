/** Plot: the events in a case, and the expected result. */
import type { Setting } from "../encounter.ts";

export interface Plot {
  /** The heading of its column in the table. */
  readonly column: string;
  /** What has to work, as a sentence. */
  readonly what: string;
  /** Whether the plot can be used in this setting. */
  suits(setting: Setting): boolean;
  /** Rejects with the reason of a failure. */
  play(setting: Setting): Promise<void>;
}
