/** The public interfaces of recordings. */

import type { TopicPattern } from "../../core/topic.ts";
import type { MonitorEvent, ProgramEvent, TypeEvent } from "../../inspect/monitor/events.ts";

/** Options of `createRecordingFile`. */
export interface RecordingFileOptions {
  /** Replaces an existing file. Default: false. */
  readonly overwrite?: boolean | undefined;
  /** Called once if writing fails, for example on a full disk. Later calls throw the same error. */
  readonly onError?: ((error: Error) => void) | undefined;
}

/** One MCAP file that is being written. */
export interface RecordingFile extends AsyncDisposable {
  /** An estimate of the size that the file would have if it were closed now; exact after `close`. */
  readonly byteCount: number;
  /**
   * Adds an event, and copies its payload. A time up to a second before the previous event's is raised
   * to that; an earlier one is a step of the clock.
   * @returns A promise while the disk is behind. If you go on writing, messages beyond 64 MiB are
   *   dropped, and recorded as a loss.
   * @throws {StoreError} if an earlier write has failed.
   */
  write(event: MonitorEvent): Promise<void> | undefined;
  /**
   * Like `write`, for the events at the start of a part that repeat the state at the end of the previous
   * part. A reader that comes from the previous part skips them.
   */
  repeat(event: MonitorEvent): Promise<void> | undefined;
  /** Resolves when all events so far are on the disk. This also happens by itself every second. */
  flush(): Promise<void>;
  /** Writes the index, and closes the file. */
  close(): Promise<void>;
}

/** Options of `openRecording`. */
export interface OpenRecordingOptions {
  /** Reads every chunk, so that `info` reports damage also in a file with an index. Default: false. */
  readonly verify?: boolean | undefined;
  /**
   * Makes opening a long log quick. It gets the times of the recording, and returns the only span that
   * you will read. Except for its times, `info` can then omit other parts. It may be called again.
   */
  readonly span?:
    | ((times: Pick<RecordingInfo, "firstMs" | "lastMs" | "periods">) => RecordingEventsOptions)
    | undefined;
  /** @internal The same files, as they were opened before. Its complete parts are not opened again. */
  readonly earlier?: Recording | undefined;
  /** Stops opening, which takes long for a large file without an index. */
  readonly signal?: AbortSignal | undefined;
}

/** Selects the events of a recording. */
export interface RecordingEventsOptions {
  /** In milliseconds since 1970, inclusive. */
  readonly fromMs?: number | undefined;
  /** In milliseconds since 1970, inclusive. */
  readonly toMs?: number | undefined;
  /** Default: all. Programs, and losses of an unknown topic, are always included. */
  readonly topics?: readonly TopicPattern[] | undefined;
  /** Called where the reader passes a break, with the time of the last event before it. */
  readonly onBreak?: ((timeMs: number) => void) | undefined;
  /** @internal Presents each late message as if it had arrived when it was sent. */
  readonly bySendTime?: boolean | undefined;
  /** @internal Reads a part's rollup instead of its chunks where possible. Messages then have `skipped`. */
  readonly rollups?: RollupChoice | undefined;
}

/** Which rollups a reader can use. */
export interface RollupChoice {
  /** Whether buckets of this width, counted from 1970 in UTC, are fine enough for a part whose events belong at these times. */
  readonly accepts: (widthMs: number, times: RecordedPeriod) => boolean;
  /** Whether a run includes the messages with its extremes, besides its first and its last. */
  readonly hasExtremes: boolean;
}

/** One or more MCAP files, as they were when they were opened. */
export interface Recording extends AsyncDisposable {
  readonly info: RecordingInfo;
  /** @internal The number of messages in parts that have a rollup. */
  readonly rolledUpCount?: number;
  /**
   * The events in the order in which they were recorded. Times decrease only at an event that has
   * `clockStepMs`, so a span can match events of several `periods`. With `fromMs`, they begin with the programs, types, kept values (role
   * `snapshot`) and staleness of that moment, all with that time. A damaged chunk appears as a `loss`
   * with the reason `damaged`, and a part that was deleted after opening as one with the reason
   * `deleted`. A payload is a view into its chunk, which is never reused.
   */
  events(options?: RecordingEventsOptions): AsyncIterable<MonitorEvent>;
  /** The same events in arrays, which saves an `await` for each. */
  batches(options?: RecordingEventsOptions): AsyncIterable<readonly MonitorEvent[]>;
  close(): Promise<void>;
}

/** What a recording contains. */
export interface RecordingInfo {
  /**
   * The time of the first event, or the send time of an earlier late message; 0 if there is none.
   * If the clock has stepped, `firstMs` and `lastMs`
   * ignore periods before 2001 or in the future, unless there are no others.
   */
  readonly firstMs: number;
  /** The time of the last event; 0 if there is none. Events before a step back can be later. */
  readonly lastMs: number;
  /** In the order of recording. Each step of the clock begins another; there are at most 10,000. */
  readonly periods: readonly RecordedPeriod[];
  readonly messageCount: number;
  /** The sum of all `loss` events. */
  readonly lostCount: number;
  /** The same by reason. */
  readonly losses: readonly { readonly reason: string; readonly count: number }[];
  /** The size of the files. */
  readonly byteCount: number;
  /** False if a file is cut, damaged or still being written. Other tools need `repairRecording` then. */
  readonly isComplete: boolean;
  readonly files: readonly RecordedFile[];
  /** The spans between two runs of the recorder, in which nothing was recorded. */
  readonly breaks: readonly {
    readonly fromMs: number;
    readonly toMs: number;
    /** @internal True if messages that were sent in it have arrived later. */
    readonly hasLateReadings?: true;
  }[];
  /** Sentences about parts that are missing or not read; then one for any steps between `periods`, and one for any `breaks`. */
  readonly warnings: readonly string[];
  /** Sorted by topic. */
  readonly topics: readonly RecordedTopic[];
  /** The last event of each program; at most the latest 10,000. */
  readonly programs: readonly ProgramEvent[];
}

/** The times of the first and the last event between two steps of the recorder's clock. */
export interface RecordedPeriod {
  readonly firstMs: number;
  readonly lastMs: number;
}

/** One file of a recording. */
export interface RecordedFile {
  readonly path: string;
  readonly byteCount: number;
  readonly isComplete: boolean;
  /** True if the file is incomplete only because a running recorder is writing it. */
  readonly isBeingWritten: boolean;
  /** The number of damaged places. In a file with an index, only `verify` finds them. */
  readonly damageCount: number;
}

/** A topic, with the latest `schema`, `kept` and `answerTopic` that any `type` event has defined. */
export interface RecordedTopic
  extends Pick<TypeEvent, "topic" | "schema" | "kept" | "answerTopic"> {
  readonly messageCount: number;
  /** The size of the payloads. */
  readonly byteCount: number;
  readonly lostCount: number;
}
