/** Records the monitor's events into new files, one at a time. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { MonitorEvent } from "plexo/monitor";
import type { EventRecorder } from "plexo/record";
import type { RecordCommands, RecorderStatus } from "./api.ts";
import type { Handlers } from "./calls.ts";
import { stampOf } from "./file-names.ts";
import type { History } from "./history/index.ts";

export interface RecordOptions {
  readonly folder: string;
  /** A recording stops when its file has reached this size. */
  readonly bytesMax: number;
  /** Called when a file is finished. */
  readonly onEnd: (status: RecorderStatus) => void;
}

interface Run {
  readonly path: string;
  readonly recorder: EventRecorder;
  readonly startMs: number;
  /** Resolves when the file is finished, or has failed. */
  readonly ended: Promise<void>;
  /** Topics with messages from before the start, which were not known to be kept then. */
  readonly unkeptTopics: Set<string>;
  state: "running" | "closing" | "ended";
  error?: string;
}

export class ConsoleRecorder {
  readonly commands: Handlers<keyof RecordCommands> = {
    startRecording: () => this.#start(),
    stopRecording: async () => {
      const status = await this.stop();
      if (status === undefined) throw new Error("the console has not started a recording");
      return status;
    },
  };
  readonly #history: () => History;
  readonly #clock: () => number;
  readonly #options: RecordOptions;
  #run: Run | undefined;
  /** Commands of several pages run one after the other. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(history: () => History, clock: () => number, options: RecordOptions) {
    this.#clock = clock;
    this.#history = history;
    this.#options = options;
  }

  get status(): RecorderStatus | undefined {
    return this.#run && statusOf(this.#run);
  }

  /** A slow disk must not stall the console: the recorder drops messages, and counts them in the file. */
  add(event: MonitorEvent): void {
    const run = this.#run;
    if (run?.state !== "running") return;
    void run.recorder.write(event.timeMs < run.startMs ? { ...event, timeMs: run.startMs } : event);
    if (event.kind === "type" && event.kept && run.unkeptTopics.delete(event.topic)) {
      this.#addLateValues(event.topic, event.timeMs);
    }
    if (run.recorder.status.byteCount < this.#options.bytesMax) return;
    run.error ??= `it has reached the limit of ${this.#options.bytesMax / 2 ** 20} MiB (--record-mb)`;
    void finish(run);
  }

  #start(): Promise<RecorderStatus> {
    return this.#enqueue(async () => {
      if (this.#run?.state === "running") return statusOf(this.#run);
      await this.#run?.ended;
      return statusOf(await this.#open());
    });
  }

  /** Resolves when the file is finished; with undefined if there has been no recording. */
  stop(): Promise<RecorderStatus | undefined> {
    return this.#enqueue(async () => {
      if (this.#run !== undefined) await finish(this.#run);
      return this.status;
    });
  }

  /** A type's description can follow its first values, and the recording can start between them. */
  #addLateValues(topic: string, timeMs: number): void {
    const nextMs = (this.#history().lastMs ?? timeMs) + 0.001;
    for (const event of this.#history().events(nextMs, nextMs)) {
      const isValue = event.kind === "message" || event.kind === "status";
      if (isValue && event.topic === topic) this.add({ ...event, timeMs });
    }
  }

  #enqueue<T>(command: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(command);
    this.#queue = result.catch(() => {});
    return result;
  }

  async #open(): Promise<Run> {
    const { createRecorder } = await import("plexo/record");
    const path = freePath(resolve(this.#options.folder, `plexo-${stampOf(Date.now())}`));
    const recorder = await createRecorder({ path });
    // After the last event, so that the history yields only what holds now.
    const startMs = Math.max(this.#clock(), (this.#history().lastMs ?? 0) + 0.001);
    const end = (): void => {
      run.state = "ended";
      this.#options.onEnd(statusOf(run));
    };
    const ended = recorder.closed.then(end, (error: unknown) => {
      run.error = error instanceof Error ? error.message : String(error);
      end();
    });
    const unkept = [...this.#history().types.values()].filter(
      (type) => !type.isKept && type.messageCount > 0,
    );
    const unkeptTopics = new Set(unkept.map(({ topic }) => topic));
    const run: Run = { path, recorder, startMs, ended, unkeptTopics, state: "running" };
    this.#run = run;
    for (const event of this.#history().events(startMs, startMs)) this.add(event);
    return run;
  }
}

async function finish(run: Run): Promise<void> {
  if (run.state === "running") {
    run.state = "closing";
    // `ended` reports a failure.
    run.recorder.close().catch(() => {});
  }
  await run.ended;
}

function statusOf({ path, recorder, state, error }: Run): RecorderStatus {
  const { byteCount } = recorder.status;
  return { path, byteCount, isRunning: state !== "ended", ...(error !== undefined && { error }) };
}

/** If another process takes the name first, the recorder refuses to overwrite its file. */
function freePath(stem: string): string {
  let path = `${stem}.mcap`;
  for (let number = 2; existsSync(path); number++) path = `${stem}-${number}.mcap`;
  return path;
}
