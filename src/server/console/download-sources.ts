/** Where a download gets its events: from a recording that has them all, or from a log and the live history. */
import type { Recording } from "plexo/record";
import type { DownloadRequest } from "./api.ts";
import type { DownloadSource } from "./downloads.ts";
import { type Eras, plausibleMs } from "./eras.ts";
import {
  type LogOptions,
  type RecordingLoader,
  type Span,
  warningsOf,
} from "./recording-loader.ts";
import { joinedEvents } from "./seam.ts";

type Limits = LogOptions["span"];

/** What the page shows. */
interface Shown {
  readonly firstMs: number;
  readonly nowMs: number;
}

/** The request as the options `--from` and `--to` of `plexo export`. */
export function limitsOf(request: DownloadRequest, nowMs: number, outer: Limits = {}): Limits {
  const { toMs: wantedMs, spanMs } = request;
  if (wantedMs === undefined && spanMs === undefined) return outer;
  const toMs = Math.max(outer.fromMs ?? 0, Math.min(wantedMs ?? Infinity, nowMs));
  const fromMs = spanMs === undefined ? outer.fromMs : Math.max(outer.fromMs ?? 0, toMs - spanMs);
  return { fromMs, toMs };
}

export function recordedSource(
  recording: Recording,
  limits: Limits,
  nowMs: number,
): DownloadSource {
  const { firstMs, periods } = recording.info;
  const toMs = limits.toMs ?? nowMs;
  return {
    span: { fromMs: Math.min(Math.max(limits.fromMs ?? 0, firstMs || toMs), toMs), toMs },
    recorded: { recording, limits },
    notes: notesOf(recording),
    events(topics, plot) {
      // A value may hold for days. Other topics show when the clock has stepped meanwhile.
      const read = plot && periods.length > 1 ? undefined : topics;
      return recording.events({
        ...limits,
        topics: read,
        rollups: plot?.rollups,
        bySendTime: true,
      });
    },
  };
}

export function joinedSource(
  request: DownloadRequest,
  log: RecordingLoader | undefined,
  live: Eras | undefined,
  { firstMs, nowMs }: Shown,
): DownloadSource {
  const storedMs = Math.min(firstMs || Infinity, log?.span.fromMs ?? firstMs);
  // A plot leaves out the time of a clock that was never set.
  const startMs = request.lines !== undefined && storedMs < plausibleMs ? firstMs : storedMs;
  const { fromMs = startMs, toMs } = limitsOf(request, nowMs, { fromMs: startMs });
  // Without a limit, it includes the times that a clock had reached before it was set back.
  const limits: Span = { fromMs, toMs: toMs ?? Infinity };
  return {
    span: { fromMs, toMs: toMs ?? nowMs },
    notes: log === undefined ? [] : notesOf(log.recording),
    events(topics, plot) {
      const read = plot && log?.hasClockSteps ? undefined : topics;
      return joinedEvents(log, live?.all ?? [], limits, read, plot?.rollups);
    },
  };
}

/** About the parts that are missing or unreadable. */
function notesOf({ info }: Recording): string[] {
  return warningsOf(info).ofParts.map((warning) => `In the log, ${warning}.`);
}
