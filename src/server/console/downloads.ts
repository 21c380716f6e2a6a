/** Writes a span of the history, or of a recording, to a temporary file for the page to download. */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MonitorEvent } from "plexo/monitor";
import type { Recording } from "plexo/record";
import { mayRead, type Reader } from "../../core/rights.ts";
import type { DownloadRequest } from "./api.ts";
import { downloadProblemOf } from "./calls.ts";
import { safeNameOf, stampOf } from "./file-names.ts";
import { dayMs, formatNumber, hourMs } from "./format.ts";
import { type Download, HttpError } from "./http-server.ts";
import { Pauses } from "./pauses.ts";
import type { LogOptions, Rollups, Span } from "./recording-loader.ts";

/** The events for one request. */
export interface DownloadSource {
  readonly span: Span;
  /** Begins with the types, programs and kept values of `span.fromMs`. It may ignore `topics`. */
  readonly events: (
    topics: readonly string[] | undefined,
    plot?: PlotReading,
  ) => Iterable<MonitorEvent> | AsyncIterable<MonitorEvent>;
  /** Sentences about what the events may lack. */
  readonly notes?: readonly string[];
  /** Present if a recording has all events. Its tables then equal those of `plexo export`. */
  readonly recorded?: { readonly recording: Recording; readonly limits: LogOptions["span"] };
}

export interface DownloadOptions {
  /** Passes the events of a request to `write`, and keeps them until that has ended. */
  readonly withSource: (
    request: DownloadRequest,
    signal: AbortSignal,
    write: (source: DownloadSource) => Promise<Download>,
  ) => Promise<Download>;
  /** The limit of a declared type. */
  readonly staleAfterMsOf?: (topic: string) => number | undefined;
}

/** How the table of a plot reads its events. */
interface PlotReading {
  readonly rollups?: Rollups;
}

type Open = (plot: PlotReading) => ReturnType<DownloadSource["events"]>;

const intervalCountMax = 1_000;
/** From 15 minutes on, these are multiples of a rollup's buckets. */
const intervalsMs = [
  ...[0.01, 0.1, 1, 5, 15, 60, 300, 900].map((seconds) => seconds * 1_000),
  ...[1, 3, 6, 12].map((hours) => hours * hourMs),
];

/** The reason of the losses that stand for what the history has dropped. */
const droppedReason = "history-limit";
const downloadsMax = 2;
const contentTypes = {
  mcap: "application/octet-stream",
  xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
  csv: "text/csv; charset=utf-8",
};

export class Downloads {
  readonly #options: DownloadOptions;
  readonly #running = new Set<Promise<void>>();

  constructor(options: DownloadOptions) {
    this.#options = options;
  }

  /**
   * Writes the file, passes it to `send`, and removes it.
   * @throws {HttpError} if the request is invalid, or too many are running.
   */
  async run(
    request: unknown,
    reader: Reader,
    signal: AbortSignal,
    send: (download: Download) => Promise<void>,
  ): Promise<void> {
    const problem = downloadProblemOf(request);
    if (problem !== undefined) throw new HttpError(400, problem);
    if (this.#running.size >= downloadsMax) {
      throw new HttpError(429, `${downloadsMax} downloads are running; wait until one has ended`);
    }
    // "as": the request was checked above.
    const checked = request as DownloadRequest;
    const running = inTemporaryFolder(async (folder) => {
      const write = (source: DownloadSource): Promise<Download> =>
        this.#write(checked, sourceFor(reader, source), folder, signal);
      await send(await this.#options.withSource(checked, signal, write));
    });
    this.#running.add(running);
    await running.finally(() => this.#running.delete(running));
  }

  /** Resolves when the temporary files are removed. Close the connections first. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#running);
  }

  async #write(
    request: DownloadRequest,
    source: DownloadSource,
    folder: string,
    signal: AbortSignal,
  ): Promise<Download> {
    const { format, timeZone } = request;
    const { topic, columns, lines }: Partial<DownloadRequest> = format === "mcap" ? {} : request;
    const fields = lines ?? columns;
    const selected = fields && [...new Set(fields.map((field) => field.topic))];
    const topics = selected ?? (topic === undefined ? undefined : [topic]);
    const { span, notes = [] } = source;
    const stem = topics?.length === 1 ? safeNameOf(topics.join()) : "plexo";
    const name = `${stem}${lines ? "-plot" : ""}-${stampOf(span.fromMs, timeZone)}.${format}`;
    const path = join(folder, name);
    const open: Open = (plot) => source.events(topics, lines && plot);
    const reading = new Reading(open, topics, signal, lines !== undefined);
    const { exportTables } = await import("plexo/record");
    const { createRecordingFile } = await import("../../record/file/writer.ts");
    const about = { path, name, contentType: contentTypes[format] };
    if (format === "mcap") {
      const file = await createRecordingFile(path);
      try {
        for await (const event of reading.events()) await file.write(event);
      } finally {
        await file.close();
      }
      const deleted = reading.hasDeleted ? ["The logger has deleted a part of this span."] : [];
      return { ...about, notes: [...notes, ...reading.notes, ...deleted] };
    }
    const plot = lines && {
      span,
      everyMs: intervalMsOf(span),
      lines: lines.map((line) => ({
        ...line,
        staleAfterMs: this.#options.staleAfterMsOf?.(line.topic),
      })),
    };
    const content = columns && !plot ? { columns } : { topics, plot };
    const { recording, limits } = (plot ? undefined : source.recorded) ?? {};
    const options = { path, timeZone, signal, ...content, ...limits };
    const { warnings } = await exportTables(recording ?? reading, options);
    const others = warnings.filter((warning) => !warning.includes(droppedReason));
    return {
      ...about,
      notes: [...notes, ...reading.notes, ...others.map((warning) => `${warning}.`)],
    };
  }
}

/** An untrusted reader's source has no `recorded`, because a table would read that past the check. */
function sourceFor(reader: Reader, source: DownloadSource): DownloadSource {
  if (reader.isTrusted) return source;
  return {
    span: source.span,
    notes: source.notes ?? [],
    async *events(topics, plot) {
      const pauses = new Pauses();
      for await (const event of source.events(topics, plot)) {
        if (event.kind !== "message" || mayRead(reader, event.role)) yield event;
        else if (pauses.isDue) await pauses.pause();
      }
    },
  };
}

/** The events of a download. It counts what they lack, and lets other work run between them. */
class Reading {
  readonly #open: Open;
  /** Whether an event of another topic passes if it has a clock step. */
  readonly #needsSteps: boolean;
  readonly #topics: readonly string[] | undefined;
  readonly #signal: AbortSignal;
  #droppedCount = 0;
  hasDeleted = false;

  constructor(
    open: Open,
    topics: readonly string[] | undefined,
    signal: AbortSignal,
    needsSteps: boolean,
  ) {
    this.#needsSteps = needsSteps;
    this.#open = open;
    this.#topics = topics;
    this.#signal = signal;
  }

  get notes(): readonly string[] {
    if (this.#droppedCount === 0) return [];
    const count = formatNumber(this.#droppedCount);
    return [
      `It lacks about ${count} of this span's messages, which the history no longer has. Use Record, or a larger --history-mb.`,
    ];
  }

  async *events(plot: PlotReading = {}): AsyncGenerator<MonitorEvent> {
    this.#droppedCount = 0;
    this.#signal.throwIfAborted();
    const pauses = new Pauses();
    for await (const event of this.#open(plot)) {
      if (pauses.isDue) {
        await pauses.pause();
        this.#signal.throwIfAborted();
      }
      const topic = event.kind === "program" ? undefined : event.topic;
      const isStep = this.#needsSteps && event.clockStepMs !== undefined;
      if (!isStep && topic !== undefined && this.#topics?.includes(topic) === false) continue;
      if (event.kind === "loss" && event.reason === droppedReason) {
        this.#droppedCount += event.count;
      }
      if (event.kind === "loss" && event.reason === "deleted") this.hasDeleted = true;
      yield event;
    }
  }
}

function intervalMsOf({ fromMs, toMs }: Span): number {
  const leastMs = (toMs - fromMs) / intervalCountMax;
  return intervalsMs.find((each) => each >= leastMs) ?? Math.ceil(leastMs / dayMs) * dayMs;
}

/** Only this user can read the folder. */
async function inTemporaryFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "plexo-download-"));
  try {
    await use(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
