/** The options of a plexus. */

import type { Ganglion } from "../core/ganglion.ts";
import type { HandlerHook } from "../core/handler-hook.ts";
import { type GanglionOptions, ganglionOptionTable } from "../ganglion/options.ts";
import type { Watching } from "../protocol/zmtp/metadata.ts";
import { hasFunctions, wrongArgument } from "../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { type KeptOptions, keptOptionTable } from "./kept/options.ts";
import type { Store } from "./kept/store.ts";
import type { StamperOptions } from "./stamper.ts";

/** Options of a plexus. */
export interface PlexusOptions extends GanglionOptions, StamperOptions {
  /** The ganglia (transports) to attach at the start. The plexus closes them when it closes. */
  readonly ganglia?: readonly Ganglion[] | undefined;
  /**
   * A hook (middleware) around every handler that `react`, `reactRaw` or `answer` registers on this
   * plexus, for logging and spans. With a hook, every handler counts as asynchronous, so a burst of
   * messages waits in its queue.
   */
  readonly aroundHandler?: HandlerHook | undefined;
  /**
   * Limits for the kept values (retained messages) that this plexus sends, of all neurons together.
   */
  readonly kept?: KeptOptions | undefined;
  /**
   * Where the values of `durable` neurons are stored, such as `fileStore("./state")` from
   * `plexo/store`. The plexus restores them, and is again their sender.
   */
  readonly store?: Store | undefined;
  /**
   * What this plexus reveals to programs that inspect the network (`plexo/network`): everything,
   * everything but the schemas of its types, or nothing. Default: `full`. The readers of a type
   * always get its schema.
   */
  readonly visibility?: Visibility | undefined;
  /**
   * Makes this program a passive subscriber: `ready` in other programs does not wait for it.
   * If it is too slow for a publisher that has other subscribers, it loses messages.
   * `messages` suits a logger, which receives the types that it reacts to. `network` is for a
   * program that only inspects nodes and kept values: messages that a pair has queued for its peer
   * stay queued. NATS ignores this option.
   */
  readonly watches?: Watching | undefined;
}

/** How much a plexus reveals about itself to programs that inspect the network. */
export type Visibility = "full" | "no-schemas" | "hidden";

export const visibilities: readonly Visibility[] = ["full", "no-schemas", "hidden"];
export const watchModes: readonly Watching[] = ["messages", "network"];

const plexusOptionTable: OptionTable<PlexusOptions> = {
  ...ganglionOptionTable,
  aroundHandler: "a function",
  kept: keptOptionTable,
  store: "an object",
  traceContext: "a function",
  timestamps: "a boolean",
  visibility: "a string",
  watches: "a string",
  ganglia: "an array",
};

/** @throws {UsageError} also for `new Plexus(ganglion)` and `new Plexus([ganglion])`. */
export function checkPlexusOptions(options: PlexusOptions): void {
  if (Array.isArray(options) || hasFunctions(options as Ganglion, ["react", "attach"])) {
    throw wrongArgument("what was given to Plexus as options", options, "{ ganglia: [ganglion] }");
  }
  checkOptions("Plexus", options, plexusOptionTable);
}
