/** `plexo record`: records topics into an MCAP file, or into rotating parts. */
import { lstat, rm, stat } from "node:fs/promises";
import { devNull } from "node:os";
import process from "node:process";
import { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { Plexus, TransportError, UsageError } from "plexo";
import { createRecorder, type EventRecorder, type MonitorEvent } from "plexo/record";
import { Logger } from "../../../record/catch-up/logger.ts";
import { createRecordingFile } from "../../../record/file/writer.ts";
import {
  chooseListenUrls,
  closeListener,
  describeTransports,
  joinAsListener,
  printTopicHints,
  reportSilence,
} from "../../connect/listen.ts";
import { ProgramFinder } from "../../connect/program-finder.ts";
import type { Period } from "../../duration.ts";
import { reportIncidents } from "../../output/incidents.ts";
import { exitCodes, report, type Shell } from "../../shell.ts";
import { type StopReason, waitForStop } from "../../stop-reason.ts";
import { Progress } from "./progress.ts";

/** The options in the form that commander returns. */
export interface RecordFlags {
  readonly output: string;
  readonly via?: readonly string[];
  readonly count?: number;
  readonly for?: number;
  readonly partSize?: number;
  readonly partTime?: Period;
  readonly maxSize?: number;
  readonly flushEvery?: number;
  readonly last?: number;
  readonly lastMemory?: number;
  readonly force?: boolean;
  readonly quiet?: boolean;
}

const statusIntervalMs = 1_000;
/** With --count, the last message may arrive before its schema. */
const schemaWaitMs = 1_000;

/**
 * @returns The exit code.
 * @throws {UsageError} if a topic or a URL is malformed, or the file exists.
 * @throws {StoreError} if the file cannot be written.
 * @throws {TransportError} if a transport cannot be opened, or fewer than `count` messages arrived in
 *   time. @throws {Interruption} before `count`.
 */
export async function runRecord(
  topics: readonly string[],
  flags: RecordFlags,
  shell: Shell,
): Promise<number> {
  const session = new Session(flags, shell);
  const stopReason = await session.run(topics);
  const { count } = flags;
  const { messageCount } = session.progress;
  if (count === undefined || messageCount === count) return exitCodes.done;
  if (stopReason === "interrupted") shell.interruption.throwIfAborted();
  throw new TransportError(`timed out after ${messageCount} of ${count} messages`, {
    details: { messageCount, count },
  });
}

class Session {
  readonly progress = new Progress();
  readonly #flags: RecordFlags;
  readonly #line: StatusLine;
  readonly #shell: Shell;
  readonly #urls: readonly string[];
  readonly #plexus = new Plexus({ name: "record", watches: "messages", visibility: "hidden" });
  #recorder: EventRecorder | undefined;
  #onFull = (): void => {};
  readonly #full = new Promise<void>((resolve) => (this.#onFull = resolve));

  constructor(flags: RecordFlags, shell: Shell) {
    this.#flags = flags;
    this.#line = new StatusLine(shell);
    this.#shell = this.#line.shell;
    this.#urls = chooseListenUrls(flags.via ?? [], shell, true);
  }

  async run(topics: readonly string[]): Promise<StopReason> {
    const { quiet = false, last } = this.#flags;
    const programFinder = new ProgramFinder(this.#shell, this.#flags);
    // Messages still arrive while the file is completed, when the monitor no longer wants them.
    const stopReports = reportIncidents(this.#plexus, this.#shell, {
      quiet,
      ignoresUnwanted: true,
    });
    const save = (): void => void this.#save().catch(() => {});
    if (last !== undefined) process.on("SIGUSR2", save);
    let logger: Logger | undefined;
    try {
      // In this order, a malformed topic leaves no file, and a wrong file disturbs no network.
      logger = new Logger(this.#plexus, {
        topics,
        waitsForDisk: true,
        accepts: (event) => this.#accepts(event),
        onEvent: (event) => this.#count(event),
        onWarning: (text) => report(this.#shell, text),
      });
      // But a wrong transport must not cost the file that --force replaces.
      const joinsFirst = await replacesFile(this.#flags);
      if (joinsFirst) await loadWriter();
      const joined = joinsFirst ? await this.#join(programFinder) : undefined;
      const recorder = await openOutput(this.#flags, this.#shell);
      this.#recorder = recorder;
      await logger.start(recorder);
      if (!quiet) printTopicHints(topics, this.#shell);
      const places = joined ?? (await this.#join(programFinder));
      const stopReason = await this.#waitForStop(recorder, topics, places);
      if (stopReason === "full") {
        await Promise.race([logger.monitor.ready, sleep(schemaWaitMs, undefined, { ref: false })]);
      }
      await logger.close();
      if (last !== undefined) await this.#save();
      await recorder.close();
      const { status } = recorder;
      report(this.#shell, this.progress.summary(status, this.#flags.output));
      return stopReason;
    } finally {
      await logger?.close();
      process.off("SIGUSR2", save);
      stopReports();
      await programFinder.finish();
      await closeListener(this.#plexus, this.#urls);
      // If this fails, an error is already being thrown.
      await this.#recorder?.close().catch(() => {});
    }
  }

  #accepts({ kind }: MonitorEvent): boolean {
    const isFull = this.progress.messageCount === this.#flags.count;
    return !isFull || kind === "type" || kind === "program";
  }

  #count(event: MonitorEvent): void {
    this.progress.add(event);
    if (this.progress.messageCount === this.#flags.count) this.#onFull();
  }

  /** @returns The transports, for display. */
  async #join(programFinder: ProgramFinder): Promise<string> {
    try {
      const ganglia = await joinAsListener(this.#plexus, this.#urls, this.#shell.interruption);
      programFinder.watch(ganglia, this.#urls);
      return describeTransports(ganglia, this.#urls);
    } catch (cause) {
      // An empty file would be in the way of the next attempt.
      const path = this.#recorder?.status.path;
      if (path !== undefined && this.progress.messageCount === 0)
        await removeOutput(path).catch(() => {});
      throw cause;
    }
  }

  async #waitForStop(
    recorder: EventRecorder,
    topics: readonly string[],
    places: string,
  ): Promise<StopReason> {
    const { quiet = false, via = [], last, for: forMs } = this.#flags;
    if (last !== undefined && !quiet && process.platform !== "win32") {
      report(this.#shell, `to save the last period, run: kill -USR2 ${process.pid}`);
    }
    const isSilent = (): boolean => this.progress.messageCount === 0;
    const silence = reportSilence({ topics, places, isSilent }, { quiet, via }, this.#shell);
    const ticker = setInterval(
      () => this.#line.show(this.progress.line(recorder.status)),
      statusIntervalMs,
    );
    try {
      return await waitForStop(recorder.closed, this.#shell.interruption, {
        forMs,
        full: this.#full,
      });
    } finally {
      clearTimeout(silence);
      clearInterval(ticker);
      this.#line.erase();
    }
  }

  /** A failure also rejects `recorder.closed`. */
  async #save(): Promise<void> {
    for (const path of (await this.#recorder?.save()) ?? []) report(this.#shell, `saved ${path}`);
  }
}

async function replacesFile({ output, force = false }: RecordFlags): Promise<boolean> {
  return force && (await stat(output).catch(() => undefined))?.isFile() === true;
}

/** Otherwise the first messages would wait in memory, where a kill loses them, while zstd loads. */
async function loadWriter(): Promise<void> {
  // Only the loading matters. The real file reports its own errors.
  await createRecordingFile(devNull, { overwrite: true })
    .then((file) => file.close())
    .catch(() => {});
}

/** With --force, the path may be that of a link or a device. */
async function removeOutput(path: string): Promise<void> {
  if ((await lstat(path)).isFile()) await rm(path);
}

async function openOutput(flags: RecordFlags, shell: Shell): Promise<EventRecorder> {
  const { output: path, partSize, maxSize, last, lastMemory, flushEvery } = flags;
  if (path === "" || path === "-") throw new UsageError("--output needs the name of a file");
  if (lastMemory !== undefined && last === undefined) {
    throw new UsageError("--last-memory needs --last");
  }
  if (flushEvery !== undefined && (last !== undefined || flushEvery < 100 || flushEvery > 864e5)) {
    throw new UsageError("--flush-every takes a time from 0.1s to 1d, and does not go with --last");
  }
  try {
    return await createRecorder({
      path,
      overwrite: flags.force,
      partBytesMax: partSize,
      partMs: flags.partTime?.lengthMs,
      partOffsetMs: flags.partTime?.offsetMs,
      totalBytesMax: maxSize,
      flushMs: flushEvery && Math.round(flushEvery),
      onWarning: (text) => report(shell, text),
      lastMs: last,
      lastBytesMax: lastMemory,
    });
  } catch (cause) {
    if (!(cause instanceof UsageError) || cause.details["code"] !== "EEXIST") throw cause;
    throw new UsageError(`${path} exists; choose another name, or overwrite it with --force`, {
      cause,
    });
  }
}

const eraseLine = "\r\u001b[K";

/** One line on a terminal that is rewritten in place, below other output. */
class StatusLine {
  /** Use this shell for other output: it removes the line first. */
  readonly shell: Shell;
  readonly #stream: Shell["stdout"];
  readonly #isEnabled: boolean;
  #isShown = false;

  constructor(shell: Shell) {
    const { stdin, stdout, stderr, env, interruption } = shell;
    this.#stream = stderr;
    this.#isEnabled = this.#stream.isTTY === true && env["TERM"] !== "dumb";
    const erasing = new Writable({
      write: (chunk: Uint8Array, _encoding, done) => {
        this.erase();
        stderr.write(chunk);
        done();
      },
    });
    this.shell = { stdin, stdout, stderr: erasing, env, interruption };
  }

  /** @param text ASCII. It is cut to the terminal's width, because a wrapped line cannot be erased. */
  show(text: string): void {
    if (!this.#isEnabled) return;
    this.#stream.write(eraseLine + text.slice(0, (this.#stream.columns || 80) - 1));
    this.#isShown = true;
  }

  erase(): void {
    if (this.#isShown) this.#stream.write(eraseLine);
    this.#isShown = false;
  }
}
