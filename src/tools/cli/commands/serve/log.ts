/** The log of `plexo serve`. Once it is open, none of its failures stops or slows anything else. */
import { basename } from "node:path";
import { createRecorder, type EventRecorder, type MonitorEvent, openRecording } from "plexo/record";
import { reasonOf } from "../../../../util/text/failure-reason.ts";
import { report, type Shell } from "../../shell.ts";
import type { OwnLogOptions } from "../console/server-module.ts";
import type { ServeFlags } from "./flags.ts";

export class Log implements OwnLogOptions {
  readonly names: readonly string[];
  readonly #path: string;
  readonly #recorder: EventRecorder;
  readonly #ended: Promise<void>;
  #failure: string | undefined;

  /** @throws {UsageError | StoreError} (rejects) if the name is taken, or its folder cannot be used. */
  static async open(path: string, { maxSize, flushEvery }: ServeFlags, shell: Shell): Promise<Log> {
    const flushMs = flushEvery && Math.round(flushEvery);
    const onWarning = (text: string): void => report(shell, text);
    const recorder = await createRecorder({ path, totalBytesMax: maxSize, flushMs, onWarning });
    return new Log(path, recorder, shell);
  }

  private constructor(path: string, recorder: EventRecorder, shell: Shell) {
    this.names = [basename(path)];
    this.#path = path;
    this.#recorder = recorder;
    this.#ended = recorder.closed.catch((cause: unknown) => {
      this.#failure = `The log has stopped until a restart: ${reasonOf(cause)}.`;
      report(shell, this.#failure);
    });
  }

  readonly reopen: OwnLogOptions["reopen"] = (signal) => openRecording([this.#path], { signal });

  readonly problem = (): string | undefined =>
    this.#failure ??
    (this.#recorder.isDiskFull
      ? "The disk is full. Nothing is recorded until there is room."
      : undefined);

  /** Never waits for the disk. The recorder counts what it drops. */
  write(event: MonitorEvent): void {
    void this.#recorder.write(event);
  }

  async close(): Promise<void> {
    this.#recorder.close().catch(() => {});
    await this.#ended;
  }
}
