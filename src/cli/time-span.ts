/** Parses `--from` and `--to`, which select a part of a recording. */
import { UsageError } from "plexo";
import type { RecordingInfo } from "plexo/record";
import { millisecondsOf } from "../util/text/duration.ts";

const isoSyntax =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d(?::?\d\d)?)?)?$/;

/** A time that may depend on the span of a recording. */
export interface TimePoint {
  readonly origin: "start" | "end" | "epoch";
  readonly offsetMs: number;
  /** The text of a time without a zone. */
  readonly localText?: string;
}

interface SpanFlags {
  readonly from?: TimePoint | undefined;
  readonly to?: TimePoint | undefined;
}

type Times = Pick<RecordingInfo, "firstMs" | "lastMs"> & Partial<Pick<RecordingInfo, "periods">>;

/** For the help of an option. */
export const timePointHelp = "90s after the start, -5m before the end, or an ISO time";

/**
 * Parses an offset from the start (`90s`) or from the end (`-5m`), or an ISO 8601 time. A time without
 * a zone is local.
 * @throws {UsageError}
 */
export function parseTimePoint(text: string): TimePoint {
  const isFromEnd = text.startsWith("-");
  const durationMs = millisecondsOf(isFromEnd ? text.slice(1) : text);
  if (durationMs !== undefined) {
    return { origin: isFromEnd ? "end" : "start", offsetMs: isFromEnd ? -durationMs : durationMs };
  }
  const [, day, time = "00:00", zone = ""] = isoSyntax.exec(text) ?? [];
  // The standard requires Date.parse to know only the form +01:00.
  const longZone =
    zone.length > 1 ? `${zone.slice(0, 3)}:${zone.slice(3).slice(-2) || "00"}` : zone;
  const offsetMs = Date.parse(`${day}T${time}${longZone}`);
  // Date.parse takes February 30 for a day in March.
  if (day !== undefined && Number.isFinite(offsetMs) && new Date(day).toJSON().startsWith(day)) {
    return { origin: "epoch", offsetMs, ...(zone === "" && { localText: `${day}T${time}` }) };
  }
  throw new UsageError(
    `${JSON.stringify(text)} is not a time such as 90s (after the start), -5m (before the end) or 2026-03-01T14:30`,
    { details: { text } },
  );
}

/** A time without a zone is local, which surprises if the output has another zone. */
export function warningsOfZone(
  flags: SpanFlags & { readonly timeZone?: string | undefined },
): string[] {
  const { timeZone } = flags;
  return (["from", "to"] as const).flatMap((name) => {
    const { localText, offsetMs = 0 } = flags[name] ?? {};
    if (localText === undefined || timeZone === undefined) return [];
    const date = new Date(offsetMs);
    const shown = date.toLocaleString("sv", { timeZone });
    if (shown === date.toLocaleString("sv")) return [];
    const zone = date.toLocaleString("en", { timeZone, timeZoneName: "longOffset" });
    const offset = /[+-]\d\d:\d\d/.exec(zone)?.[0] ?? "Z";
    return `--${name} is in this machine's time zone, and means ${shown} in ${timeZone}; for that zone, write ${localText}${offset}`;
  });
}

/**
 * Gives the options of `Recording.events`.
 * @throws {UsageError} if the span is reversed, or lies outside the recording.
 */
export function resolveTimeSpan(
  { from, to }: SpanFlags,
  { firstMs, lastMs, periods = [] }: Times,
): { fromMs?: number; toMs?: number } {
  const origins = { start: firstMs, end: lastMs, epoch: 0 };
  const fromMs = from && origins[from.origin] + from.offsetMs;
  const toMs = to && origins[to.origin] + to.offsetMs;
  const span = `the recording lasts from ${new Date(firstMs).toJSON()} to ${new Date(lastMs).toJSON()}`;
  const details = { fromMs, toMs, firstMs, lastMs };
  // Events with a wrong clock can lie outside the span.
  const earliestMs = Math.min(firstMs, ...periods.map((period) => period.firstMs));
  const latestMs = Math.max(lastMs, ...periods.map((period) => period.lastMs));
  if (fromMs !== undefined && fromMs > latestMs) {
    throw new UsageError(`--from is after the end; ${span}`, { details });
  }
  if (toMs !== undefined && toMs < earliestMs) {
    throw new UsageError(`--to is before the start; ${span}`, { details });
  }
  if (fromMs !== undefined && toMs !== undefined && toMs < fromMs) {
    throw new UsageError("--to is before --from", { details });
  }
  return {
    // The last hour has no events of a clock that was ahead, and the first none of 1970.
    ...(to?.origin === "start" && earliestMs < firstMs && { fromMs: firstMs }),
    ...(from?.origin === "end" && latestMs > lastMs && { toMs: lastMs }),
    ...(fromMs !== undefined && fromMs > earliestMs && { fromMs }),
    ...(toMs !== undefined && { toMs }),
  };
}
