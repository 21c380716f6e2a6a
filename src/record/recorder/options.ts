/** The options of a recorder, and their checks. */

import { absolutePath } from "../../io/part-files.ts";
import { warn } from "../../io/unhandled-incidents.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { checkCount, checkRange } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";

/** Options of `createRecorder`. With any limit, or `lastMs`, the recorder writes numbered parts. */
export interface RecorderOptions {
  /** The file, such as `log.mcap`. Parts are named `log.part-000001.mcap` and so on. */
  readonly path: string;
  /** Replaces an existing file. Parts are never replaced: the numbering continues. */
  readonly overwrite?: boolean | undefined;
  /** Starts a new part at this size. Default: a tenth of `totalBytesMax`, at most 1 GB; without `partMs`, a part also ends once it has an hour and 10,000 events. */
  readonly partBytesMax?: number | undefined;
  /** Starts a new part at each multiple of this duration in UTC, such as each full hour. */
  readonly partMs?: number | undefined;
  /** @internal The multiples count from this long after 1 January 1970, a Thursday: 4 days for Mondays. Default: 0. */
  readonly partOffsetMs?: number | undefined;
  /** Deletes the oldest parts, those of earlier runs too, to keep all parts within this size. */
  readonly totalBytesMax?: number | undefined;
  /** @internal Writes to the disk this often. A longer time spares an SD card, and a crash loses more. Default: 500. */
  readonly flushMs?: number | undefined;
  /** Called when the disk is full or too small, parts are deleted for that reason, or a part cannot be packed. Default: prints a warning. */
  readonly onWarning?: ((text: string) => void) | undefined;
  /** Holds only the events of this last period, in memory, and writes them when `save` is called. It uses at most 256 MiB. */
  readonly lastMs?: number | undefined;
  /** @internal The memory for `lastMs`. If it is full, the period becomes shorter. Default: 256 MiB. */
  readonly lastBytesMax?: number | undefined;
}

export const optionTable: OptionTable<RecorderOptions> = {
  path: "a string",
  overwrite: "a boolean",
  partBytesMax: "a number",
  partMs: "a number",
  partOffsetMs: "a number",
  totalBytesMax: "a number",
  flushMs: "a number",
  onWarning: "a function",
  lastMs: "a number",
  lastBytesMax: "a number",
};

/** The options with their defaults. A limit that does not apply is infinite. */
export interface Settings {
  readonly path: string;
  readonly overwrite: boolean;
  readonly hasParts: boolean;
  /** True if it writes parts all the time. It then packs them, and outlasts a full disk. */
  readonly isLogger: boolean;
  /** True if the recorder chooses when a part ends. */
  readonly choosesParts: boolean;
  readonly flushMs: number | undefined;
  readonly onWarning: (text: string) => void;
  readonly partBytesMax: number;
  readonly partMs: number;
  readonly partOffsetMs: number;
  readonly totalBytesMax: number;
  readonly lastMs: number | undefined;
  readonly lastBytesMax: number;
}

const none = Number.POSITIVE_INFINITY;
/** Smaller parts would hold little more than their types and index. */
export const partBytesMin = 10_000;
/** Foxglove refuses a larger file if a crash has left it without an index. */
const defaultPartBytesMax = 1e9;

/** @throws {UsageError} if an option is out of range, or contradicts another. */
export function settingsOf(options: RecorderOptions): Settings {
  const { path, overwrite = false, partMs = none, totalBytesMax = none, lastMs } = options ?? {};
  if (typeof path !== "string" || path === "") {
    throw wrongArgument("the option path", path, "the name of a file, such as log.mcap");
  }
  checkCount("totalBytesMax", totalBytesMax, 10 * partBytesMin);
  const share = Math.min(Math.floor(totalBytesMax / 10), defaultPartBytesMax);
  const { partBytesMax = totalBytesMax === none ? none : share } = options;
  checkCount("partBytesMax", partBytesMax, partBytesMin);
  if (2 * partBytesMax > totalBytesMax) {
    throw new UsageError(
      `a total of ${totalBytesMax} bytes has no room for two parts of ${partBytesMax} bytes`,
      { details: { partBytesMax, totalBytesMax } },
    );
  }
  if (lastMs === undefined && options.lastBytesMax !== undefined) {
    throw new UsageError("the option lastBytesMax needs lastMs");
  }
  const { partOffsetMs: offsetMs = 0 } = options;
  checkRange("partOffsetMs", offsetMs, 0, 366 * 86_400_000);
  const { flushMs, onWarning = warn } = options;
  if (lastMs !== undefined && flushMs !== undefined) {
    throw new UsageError("the option flushMs has no effect with lastMs");
  }
  const partLimit = options.partBytesMax ?? options.partMs;
  const hasParts = (partLimit ?? options.totalBytesMax ?? lastMs) !== undefined;
  const isLogger = hasParts && lastMs === undefined;
  return {
    path: absolutePath(path),
    overwrite,
    hasParts,
    isLogger,
    choosesParts: isLogger && partLimit === undefined,
    flushMs: flushMs === undefined ? undefined : checkRange("flushMs", flushMs, 100, 86_400_000),
    // The recorder must go on if it throws.
    onWarning: (text) => queueMicrotask(() => onWarning(text)),
    partBytesMax,
    partMs: checkCount("partMs", partMs),
    partOffsetMs: partMs === none ? 0 : offsetMs,
    totalBytesMax,
    lastMs: lastMs === undefined ? undefined : checkCount("lastMs", lastMs),
    lastBytesMax: checkCount("lastBytesMax", options.lastBytesMax ?? 256 * 2 ** 20, partBytesMin),
  };
}
