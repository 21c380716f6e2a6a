/** The options of a plexus, apart from its ganglia. */
import type { OptionTable } from "../checks/options.ts";
import { type GanglionOptions, ganglionOptionTable } from "../ganglion/options.ts";
import type { Watching } from "../protocol/zmtp/metadata.ts";
import { type KeptOptions, keptOptionTable } from "./kept/options.ts";
import type { MarkingOptions } from "./marking.ts";

export interface PlexusBaseOptions extends GanglionOptions, MarkingOptions {
  /** How much it keeps of neurons with `keep`, all together. */
  readonly kept?: KeptOptions | undefined;
  /**
   * What it tells programs that look at the network (`plexo/network`): everything, all but the
   * schemas of its types, or nothing. Default: `full`.
   */
  readonly visibility?: Visibility | undefined;
  /**
   * For a program that only watches: `ready` of others does not wait for it. `messages` suits a
   * logger: it gets everything that it reacts to. `network` is for looking only at who is there and
   * at kept values: messages that wait in a pair for its peer stay queued. NATS and programs with
   * plexo 0.1 ignore this option.
   */
  readonly watches?: Watching | undefined;
}

/** How much a plexus says about itself. */
export type Visibility = "full" | "no-schemas" | "hidden";

export const visibilities: readonly Visibility[] = ["full", "no-schemas", "hidden"];
export const watchings: readonly Watching[] = ["messages", "network"];

export const plexusBaseOptionTable: OptionTable<PlexusBaseOptions> = {
  ...ganglionOptionTable,
  kept: keptOptionTable,
  traceContext: "a function",
  timestamps: "a boolean",
  visibility: "a string",
  watches: "a string",
};
