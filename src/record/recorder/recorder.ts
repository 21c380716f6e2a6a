/** Stores a stream of events: in one file, in rotating parts, or on demand. */

import { EventQueue } from "../../inspect/monitor/event-queue.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { ClosedError, type PlexoError, UsageError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { Destination, recordingFailure } from "./destination.ts";
import { optionTable, type RecorderOptions, type Settings, settingsOf } from "./options.ts";
import { PartWriter } from "./part-writer.ts";
import { RecentEvents } from "./recent-events.ts";

/** What a recorder has written since it started. Deleted parts still count. */
export interface RecorderStatus {
  /** The absolute path of the current or last file. With `lastMs`, undefined until the first save. */
  readonly path: string | undefined;
  /** Without the kept values that are repeated at the start of each part. */
  readonly messageCount: number;
  /** The sum of the `loss` events. */
  readonly lostCount: number;
  /** The size of the files. */
  readonly byteCount: number;
  /** The number of files. */
  readonly partCount: number;
}

/** A running recording. */
export interface Recorder extends AsyncDisposable {
  /** The counts at this moment. */
  readonly status: RecorderStatus;
  /** Settles like `close()`. If writing fails, the recorder closes itself, and this rejects. With parts, it waits instead while the disk is full. */
  readonly closed: Promise<void>;
  /**
   * With `lastMs`: writes the events in memory to a new part. The next save starts after them.
   * @returns The path of the part, or of several if a part limit applies.
   * @throws {UsageError} (rejects) without `lastMs`. @throws {StoreError} @throws {ClosedError}
   */
  save(): Promise<string[]>;
  /**
   * Stops recording, and completes the file. With `lastMs`, unsaved events are discarded.
   * @throws {StoreError} (rejects) if writing has failed. What was written before can be read.
   */
  close(): Promise<void>;
}

/** A recorder that you feed with the events of your own `Monitor`. */
export interface EventRecorder extends Recorder {
  /** @internal True while a recorder with parts waits for room on the disk, and loses its events. */
  readonly isDiskFull?: boolean;
  /** @internal How many messages a full disk has cost. */
  readonly unwrittenCount?: number;
  /**
   * Records an event, and copies its payload. After `close()` or a failure it does nothing.
   * @returns A promise while the disk is behind; it never rejects. If you do not wait for it, messages
   *   beyond 200,000 or 128 MiB are dropped, and recorded as a `loss`.
   */
  write(event: MonitorEvent): Promise<void> | undefined;
  /** @internal Resolves when the events so far have left the queue. */
  drained(): Promise<void>;
  /**
   * @internal Resolves when the events so far are on the disk, or counted as lost to a full disk.
   * @throws {StoreError} (rejects) if writing has failed.
   */
  flush(): Promise<void>;
  /**
   * @internal Like `flush`, but a full disk gets another attempt, at the time of the last event.
   * @returns False if unacknowledged messages may still wait for room.
   */
  store(timeMs: number): Promise<boolean>;
}

/**
 * Opens a recorder for events that you pass to `write`. To record a plexus, use `record`.
 * @throws {UsageError} (rejects) if an option is wrong, or the file exists.
 * @throws {StoreError} (rejects) if the file cannot be created, or another recorder has its name.
 */
export async function createRecorder(options: RecorderOptions): Promise<EventRecorder> {
  checkOptions("createRecorder", options, optionTable);
  return openRecorder(settingsOf(options));
}

/** @param stopSource Called first when the recorder closes. Events are accepted until it resolves. */
export async function openRecorder(
  settings: Settings,
  stopSource?: () => Promise<void>,
): Promise<EventRecorder> {
  let destination: Destination | undefined;
  try {
    destination = await Destination.claim(settings);
    const recorder = new QueuedRecorder({ settings, destination, stopSource });
    await recorder.open();
    return recorder;
  } catch (cause) {
    destination?.release();
    throw recordingFailure(settings.path, cause);
  }
}

/** Room for what arrives while a part is completed, which waits for the disk. */
const backpressureAt = { count: 50_000, bytes: 32 * 2 ** 20 } as const;

interface Members {
  readonly settings: Settings;
  readonly destination: Destination;
  readonly stopSource: (() => Promise<void>) | undefined;
}

class QueuedRecorder implements EventRecorder {
  readonly closed: Promise<void>;
  readonly #members: Members;
  readonly #writer: PartWriter;
  readonly #recent: RecentEvents | undefined;
  readonly #queue: EventQueue;
  readonly #closeCalled = makeLatch();
  #state: "open" | "stopping" | "closed" = "open";
  #failure: PlexoError | undefined;

  constructor(members: Members) {
    const { lastMs, lastBytesMax: bytesMax } = members.settings;
    const writer = new PartWriter(
      members.settings,
      members.destination,
      (error) => void this.#fail(error),
    );
    this.#members = members;
    this.#writer = writer;
    this.#recent =
      lastMs === undefined ? undefined : new RecentEvents(writer, { lastMs, bytesMax });
    const sink = this.#recent ?? writer;
    this.#queue = new EventQueue(
      (event) => (this.#failure === undefined ? sink.write(event) : undefined),
      (cause) => this.#fail(cause),
      backpressureAt,
    );
    this.closed = this.#closeCalled.opened.then(() => this.#close());
    // A caller may learn of the failure from `close()` instead.
    this.closed.catch(() => {});
  }

  async open(): Promise<void> {
    if (this.#recent === undefined) await this.#writer.start();
    else await this.#members.destination.checkWritable();
  }

  get status(): RecorderStatus {
    const { path, messageCount, lostCount, byteCount, partCount } = this.#writer;
    return { path, messageCount, lostCount, byteCount, partCount };
  }

  get isDiskFull(): boolean {
    return this.#writer.isDiskFull;
  }

  get unwrittenCount(): number {
    return this.#writer.unwrittenCount;
  }

  write(event: MonitorEvent): Wait {
    if (this.#state === "closed") return undefined;
    this.#queue.push(event);
    return this.#queue.wait;
  }

  drained(): Promise<void> {
    return this.#queue.passed();
  }

  async flush(): Promise<void> {
    await this.drained();
    await this.#writer.flush().catch((cause: unknown) => this.#fail(cause));
    if (this.#failure !== undefined) throw this.#failure;
  }

  async store(timeMs: number): Promise<boolean> {
    // Only an event makes the writer look for room. It does not record this one.
    if (this.isDiskFull)
      void this.write({ kind: "loss", timeMs, topic: undefined, count: 0, reason: "disk-full" });
    await this.drained();
    const { epoch } = this.#writer;
    await this.flush();
    return epoch !== undefined && epoch === this.#writer.epoch;
  }

  async save(): Promise<string[]> {
    if (this.#recent === undefined) throw new UsageError("save() needs the option lastMs");
    if (this.#state !== "open") throw this.#failure ?? new ClosedError("the recorder was closed");
    this.#queue.calibrate();
    try {
      return await this.#recent.save(this.#queue.nowMs());
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  close(): Promise<void> {
    if (this.#state === "open") this.#state = this.#members.stopSource ? "stopping" : "closed";
    this.#closeCalled.open();
    return this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #fail(cause: unknown): PlexoError {
    this.#failure ??= recordingFailure(this.#members.settings.path, cause);
    void this.close();
    return this.#failure;
  }

  async #close(): Promise<void> {
    const { settings, destination, stopSource } = this.#members;
    try {
      await stopSource?.();
      this.#state = "closed";
      await this.#queue.idle();
      await this.#recent?.idle();
      await this.#writer.close();
      if (settings.hasParts) await destination.prune(0);
    } catch (cause) {
      this.#fail(cause);
    }
    destination.release();
    if (this.#failure !== undefined) throw this.#failure;
  }
}
