/** The log of `plexo serve`. Once it is open, none of its failures stops or slows anything else. */
import { basename } from "node:path";
import { createRecorder, type EventRecorder, openRecording } from "plexo/record";
import { type ClockTimer, systemClock } from "../../../io/clock.ts";
import type { OwnLogOptions } from "../../../server/console/own-log.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { report, type Shell } from "../../shell.ts";
import type { ServeFlags } from "./flags.ts";

/** Leaves the disk the other half of a second. */
const soonMs = 500;

export class Log implements OwnLogOptions {
  readonly names: readonly string[];
  readonly path: string;
  readonly recorder: EventRecorder;
  readonly #ended: Promise<void>;
  #failure: string | undefined;
  #flushTimer: ClockTimer | undefined;
  #flushed = Promise.resolve();

  /** @throws {UsageError | StoreError} (rejects) if the name is taken, or its folder cannot be used. */
  static async open(path: string, { maxSize, flushEvery }: ServeFlags, shell: Shell): Promise<Log> {
    const flushMs = flushEvery && Math.round(flushEvery);
    const onWarning = (text: string): void => report(shell, text);
    const recorder = await createRecorder({ path, totalBytesMax: maxSize, flushMs, onWarning });
    return new Log(path, recorder, shell);
  }

  private constructor(path: string, recorder: EventRecorder, shell: Shell) {
    this.names = [basename(path)];
    this.path = path;
    this.recorder = recorder;
    this.#ended = recorder.closed.catch((cause: unknown) => {
      this.#failure = `The log has stopped until a restart: ${reasonOf(cause)}.`;
      report(shell, this.#failure);
    });
  }

  readonly flush = (): Promise<void> => this.recorder.flush().catch(() => {});

  readonly open: OwnLogOptions["open"] = (options) => openRecording([this.path], options);

  readonly problem = (): string | undefined =>
    this.#failure ??
    (this.recorder.isDiskFull
      ? "The disk is full. Nothing is recorded until there is room."
      : undefined);

  get unwrittenCount(): number | undefined {
    return this.recorder.unwrittenCount;
  }

  /** Puts the events so far on the disk within a second, whatever `--flush-every` says. */
  flushSoon(): void {
    this.#flushTimer ??= systemClock.startTimer(soonMs, () => {
      // On a slow disk, at most one flush waits. `problem` reports a failure.
      this.#flushed = this.#flushed.then(() => {
        this.#flushTimer = undefined;
        return this.flush();
      });
    });
  }

  async close(): Promise<void> {
    this.#flushTimer?.cancel();
    this.recorder.close().catch(() => {});
    await this.#ended;
  }
}
