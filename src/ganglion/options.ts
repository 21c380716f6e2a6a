/** The options that all ganglia share. */

import type { OptionTable } from "../util/checks/options.ts";
import { checkCount, checkMilliseconds } from "../util/checks/ranges.ts";
import { UsageError } from "../util/errors.ts";
import { type FilterOptions, filterOptionTable } from "./filter.ts";

/** Options of every ganglion. */
export interface GanglionOptions extends FilterOptions {
  /** Appears in incidents. Default: the kind of ganglion and its address. */
  readonly name?: string | undefined;
  /**
   * How long `transmit` waits for room in a queue with policy `block`; in a send queue, without
   * progress. If you transmit on a plexus, the plexus's value applies to all its ganglia. Default:
   * 10,000 ms.
   */
  readonly sendTimeoutMs?: number | undefined;
  /**
   * The deadline for `close()` to send queued messages and call reactants. A value given to a plexus
   * also applies when the plexus closes its ganglia. Default: 2,000 ms, and longer while peers take
   * messages or request handlers run.
   */
  readonly lingerMs?: number | undefined;
  /**
   * Maximum number of transient topics: topics seen in messages, but without a local subscription
   * by exact name. Beyond this limit the least active are evicted until their next message, and
   * `stats()` includes them only in its totals. Default: 65,536.
   */
  readonly topicsMax?: number | undefined;
  /**
   * Labels the network that the ganglion reaches; see `Ganglion.segment`. Default: a separate
   * network.
   */
  readonly segment?: string | undefined;
  /**
   * For networks that echo messages back without ids. For this long after each send, one equal
   * incoming message is dropped as its echo. Default: no message is treated as an echo.
   */
  readonly echoGuardMs?: number | undefined;
}

export const ganglionOptionTable: OptionTable<GanglionOptions> = {
  ...filterOptionTable,
  name: "a string",
  sendTimeoutMs: "a number",
  lingerMs: "a number",
  topicsMax: "a number",
  segment: "a string",
  echoGuardMs: "a number",
};

/** The options other than filters, validated and with defaults applied. */
interface CompleteGanglionOptions {
  readonly segment: string | undefined;
  readonly echoGuardMs: number | undefined;
  readonly sendTimeoutMs: number;
  readonly lingerMs: number;
  readonly topicsMax: number;
}

const sendTimeoutMsDefault = 10_000;
const lingerMsDefault = 2_000;
const topicsMaxDefault = 65_536;

/** @throws {UsageError} if an option is out of range. */
export function completeOptions(options: GanglionOptions): CompleteGanglionOptions {
  const { segment, echoGuardMs, sendTimeoutMs, lingerMs, topicsMax } = options;
  if (segment === "") {
    throw new UsageError("the segment has no name; give a label, or leave it out", {
      details: { segment },
    });
  }
  return {
    segment,
    echoGuardMs:
      echoGuardMs === undefined ? undefined : checkMilliseconds("echoGuardMs", echoGuardMs),
    sendTimeoutMs: checkMilliseconds("sendTimeoutMs", sendTimeoutMs ?? sendTimeoutMsDefault),
    lingerMs: checkMilliseconds("lingerMs", lingerMs ?? lingerMsDefault),
    topicsMax: checkCount("topicsMax", topicsMax ?? topicsMaxDefault, 0),
  };
}
