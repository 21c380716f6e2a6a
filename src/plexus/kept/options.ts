/** The size limits of a plexus's last-value cache. */

import type { KeptLimits } from "../../protocol/kept/topic-cache.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { checkCount } from "../../util/checks/ranges.ts";

/**
 * Limits for the kept values (retained messages) that a plexus sends. Beyond them, `transmit`
 * rejects.
 */
export interface KeptOptions {
  /** Maximum number of keys. Default: 10,000. */
  readonly keysMax?: number | undefined;
  /** Maximum number of bytes of all payloads and keys. Default: 16 MiB. */
  readonly bytesMax?: number | undefined;
}

export const keptOptionTable: OptionTable<KeptOptions> = {
  keysMax: "a number",
  bytesMax: "a number",
};

const keysMaxDefault = 10_000;
const bytesMaxDefault = 16 * 1024 * 1024;

/** @throws {UsageError} if a limit is not in its range. */
export function completeKeptOptions({ keysMax, bytesMax }: KeptOptions = {}): KeptLimits {
  return {
    keysMax: checkCount("kept.keysMax", keysMax ?? keysMaxDefault),
    bytesMax: checkCount("kept.bytesMax", bytesMax ?? bytesMaxDefault),
  };
}
