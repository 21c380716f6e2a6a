/** Writes events into one MCAP file, in chunks that close by size and by time. */

import type { MonitorEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import type { Clock, ClockTimer } from "../../io/clock.ts";
import { ClosedError, UsageError } from "../../util/errors.ts";
import { Moment, withoutStep } from "../moment.ts";
import { correctMoment } from "./boot-clock.ts";
import { bytesOfJson, timeMsMax } from "./bytes.ts";
import { ChannelTable } from "./channel-table.ts";
import { ChunkEncoder, chunkBytes } from "./chunk-encoder.ts";
import { compressionLevel, denseChunkBytes, denseLevel, type Zstd } from "./compression.ts";
import { Container } from "./container.ts";
import { Contents } from "./contents.ts";
import { addToCounts, type Counts } from "./counts.ts";
import { jsonOfEvent, storedPartOf } from "./event-json.ts";
import { names, type Packing, payloadBytesMax } from "./layout.ts";
import { stepOf } from "./periods.ts";
import type { RecordingFile } from "./types.ts";
import { type Output, WriteQueue } from "./write-queue.ts";

/** Leaves the other half of a second for the write. */
const chunkMs = 500;
/** The first chunk competes with the start of its process, and runs code that is not yet compiled. */
const firstChunkMs = 100;
const backpressureBytes = 4 * 1024 * 1024;
const queueBytesMax = 64 * 1024 * 1024;
/** Seeking decodes at most about this much, unless the kept values are large. */
const checkpointBytes = 16 * 1024 * 1024;
/** The same at low rates, where each chunk costs a read. */
const checkpointChunks = 1_000;
/** The share of a file that one rollup may add. */
const rollupShareMax = 1 / 4;
/** Covers a rollup's own records, and the error of the estimated size. */
const rollupMarginBytes = 2_048;

export interface WriterOptions {
  readonly onError?: ((error: Error) => void) | undefined;
  /** How long a chunk stays open. With `Infinity`, chunks close only by size. */
  readonly flushMs?: number | undefined;
  /** Lets a logger rewrite the file. */
  readonly packing?: Packing | undefined;
  /** Spends time to save space. */
  readonly isDense?: boolean | undefined;
  /** True for the copy of a cut file, so that readers still know of the break after it. */
  readonly wasCut?: boolean | undefined;
}

export interface WriterParts extends WriterOptions {
  readonly file: Output;
  readonly zstd: Zstd;
  readonly clock: Clock;
}

export class EventWriter implements RecordingFile {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #queue: WriteQueue;
  readonly #container: Container;
  readonly #chunk = new ChunkEncoder();
  readonly #moment = new Moment();
  readonly #contents = new Contents();
  readonly #repeated = new Contents();
  readonly #channels = new ChannelTable((records) => {
    this.#chunk.addRecords(records);
    this.#container.addDefinitions(records);
  });
  readonly #flushMs: number;
  readonly #isDense: boolean;
  readonly #wasCut: true | undefined;
  readonly #counts: Counts = { messageCount: 0, lostCount: 0 };
  /** The counts at the ends of the last chunk that was written, and of the later ones. */
  readonly #chunkEnds: (Counts & { readonly offset: number })[] = [];
  #timer: ClockTimer | undefined;
  #chunkMs: number;
  #lastMs = 0;
  #droppedCount = 0;
  #sinceCheckpoint = { byteCount: 0, chunkCount: 0 };
  #wait: Promise<void> | undefined;
  #closed: Promise<void> | undefined;
  #isFinished = false;

  constructor(parts: WriterParts) {
    const { file, zstd, clock, onError, flushMs = chunkMs, packing, isDense, wasCut } = parts;
    this.#wasCut = wasCut || undefined;
    this.#flushMs = flushMs;
    this.#chunkMs = flushMs === Number.POSITIVE_INFINITY ? flushMs : firstChunkMs;
    this.#isDense = isDense === true;
    this.#path = file.path;
    this.#clock = clock;
    this.#queue = new WriteQueue(file, clock, (error) => onError?.(error));
    this.#container = new Container(file.path, this.#queue, zstd, packing);
  }

  get byteCount(): number {
    if (this.#isFinished) return this.#queue.position;
    const { compressionRatio, summaryBytes } = this.#container;
    const chunk = this.#chunk.byteCount * compressionRatio + this.#chunk.indexByteCount;
    const contents = this.#contents.byteCount + this.#repeated.byteCount;
    return Math.ceil(this.#queue.position + chunk + summaryBytes + contents);
  }

  /** What the whole chunks among the first bytes contain, after a failure. Undefined if there is none. */
  countsWithin(byteCount: number): Counts | undefined {
    return this.#chunkEnds.findLast(({ offset }) => offset <= byteCount);
  }

  /** Gives viewers its schema for the messages that precede this event, and have none. */
  anticipate(event: TypeEvent): void {
    this.#channels.describe(event);
  }

  write(event: MonitorEvent): Promise<void> | undefined {
    return this.#accept(event, false);
  }

  repeat(event: MonitorEvent): Promise<void> | undefined {
    return this.#accept(event, true);
  }

  /** Call it after the last event. It leaves out a rollup with which the file would exceed `fileBytesMax`. */
  addRollup(widthMs: number, json: unknown, fileBytesMax: number): void {
    this.#writeAll();
    const roomBytes = fileBytesMax - this.byteCount - rollupMarginBytes;
    const bytesMax = Math.min(roomBytes, rollupShareMax * this.byteCount);
    this.#container.addAttachment(names.rollup + widthMs, this.#lastMs, json, {
      bytesMax,
      isDense: this.#isDense,
    });
  }

  async flush(): Promise<void> {
    if (this.#closed !== undefined) return this.#closed;
    this.#writeAll();
    await this.#queue.synced();
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#finish());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #accept(given: MonitorEvent, isRepeated: boolean): Promise<void> | undefined {
    if (this.#queue.failure !== undefined) throw this.#queue.failure;
    if (this.#closed !== undefined) throw new ClosedError(`${this.#path} is closed`);
    const { timeMs } = given;
    if (!(timeMs >= 0 && timeMs <= timeMsMax)) {
      const message = `the timeMs of an event is ${timeMs}; give milliseconds since 1970`;
      throw new UsageError(message, { details: { timeMs } });
    }
    const event = storedPartOf(timeMs < this.#lastMs ? this.#afterStepBack(given) : given);
    this.#lastMs = event.timeMs;
    const isFull = event.clockStepMs === undefined && this.#queue.queuedBytes > queueBytesMax;
    if (event.kind === "message" && isFull) {
      this.#droppedCount += 1;
    } else {
      this.#reportDropped();
      this.#add(event, isRepeated);
    }
    if (this.#chunkMs !== Number.POSITIVE_INFINITY) {
      this.#timer ??= this.#clock.startTimer(this.#chunkMs, () => this.#writeAll());
    }
    return this.#queue.queuedBytes > backpressureBytes ? this.#backpressure() : undefined;
  }

  #writeAll(): void {
    this.#reportDropped();
    this.#closeChunk();
  }

  #add(event: MonitorEvent, isRepeated: boolean): void {
    if (event.clockStepMs !== undefined) {
      this.#addStep(event);
      correctMoment(this.#moment, event);
    }
    if (event.kind !== "message") {
      if (event.kind === "type") this.#channels.describe(event);
      const channel = this.#channels.events;
      this.#chunk.addEvent(channel.id, event.timeMs, bytesOfJson(withoutStep(event)), isRepeated);
      channel.messageCount += 1;
    } else if (event.payload.length <= payloadBytesMax) {
      const channel = this.#channels.channelOf(event);
      this.#chunk.addMessage(channel.id, event, isRepeated);
      channel.messageCount += 1;
    } else {
      const { timeMs, topic } = event;
      this.#add({ kind: "loss", timeMs, topic, count: 1, reason: "too-large" }, isRepeated);
      return;
    }
    this.#moment.add(event);
    (isRepeated ? this.#repeated : this.#contents).add(event);
    if (!isRepeated) addToCounts(this.#counts, event);
    const bytesMax = this.#isDense ? denseChunkBytes : chunkBytes;
    if (this.#chunk.byteCount >= bytesMax) this.#closeChunk();
  }

  #reportDropped(): void {
    const count = this.#droppedCount;
    if (count === 0) return;
    this.#droppedCount = 0;
    const timeMs = this.#lastMs;
    this.#add({ kind: "loss", timeMs, topic: undefined, count, reason: "queue-full" }, false);
  }

  #closeChunk(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#chunk.byteCount === 0 || this.#queue.failure !== undefined) return;
    this.#chunkMs = this.#flushMs;
    const since = this.#sinceCheckpoint;
    since.byteCount += this.#chunk.byteCount;
    since.chunkCount += 1;
    try {
      const { lastMs } = this.#chunk;
      const writtenBytes = this.#queue.writtenBytes;
      while ((this.#chunkEnds[1]?.offset ?? Number.NaN) <= writtenBytes) this.#chunkEnds.shift();
      const level = this.#isDense ? denseLevel : compressionLevel;
      this.#chunkEnds.push({
        ...this.#counts,
        offset: this.#container.addChunk(this.#chunk, level),
      });
      this.#chunk.reset();
      const isDue = since.byteCount >= checkpointBytes || since.chunkCount >= checkpointChunks;
      if (!isDue || since.byteCount < 16 * this.#moment.byteCount) return;
      this.#sinceCheckpoint = { byteCount: 0, chunkCount: 0 };
      const events = this.#moment.events(lastMs).map(jsonOfEvent);
      this.#container.addAttachment(names.checkpoint, lastMs, events);
    } catch (error) {
      // Out of memory. A timer has no caller to throw at.
      this.#queue.fail(error);
    }
  }

  #afterStepBack(event: MonitorEvent): MonitorEvent {
    const clockStepMs = stepOf(this.#lastMs, event);
    if (clockStepMs === undefined) return { ...event, timeMs: this.#lastMs };
    this.#reportDropped();
    return { ...event, clockStepMs };
  }

  /** A step begins a chunk, so that the times within each chunk only grow. */
  #addStep({ timeMs, clockStepMs: stepMs, bootRun }: MonitorEvent): void {
    if (this.#chunk.byteCount > 0) this.#closeChunk();
    const channel = this.#channels.events;
    this.#chunk.addEvent(
      channel.id,
      timeMs,
      bytesOfJson({ kind: "clock", timeMs, stepMs, bootRun }),
      false,
    );
    channel.messageCount += 1;
  }

  #backpressure(): Promise<void> {
    if (this.#wait !== undefined) return this.#wait;
    const wait = this.#queue.written().finally(() => {
      this.#wait = undefined;
    });
    // The caller may ignore it; the next call throws the same error.
    wait.catch(() => {});
    return (this.#wait = wait);
  }

  async #finish(): Promise<void> {
    try {
      this.#writeAll();
      const contents = { own: this.#contents, repeated: this.#repeated, wasCut: this.#wasCut };
      this.#container.addAttachment(names.contents, this.#lastMs, contents);
      const span = new Contents();
      span.merge(this.#repeated);
      span.merge(this.#contents);
      const { late, bootStep } = this.#contents;
      // Both concern the times of other parts, so no reader may skip this one.
      await this.#container.finish(this.#channels, span, late.hasLate || bootStep !== undefined);
    } catch (error) {
      this.#queue.fail(error);
    }
    this.#isFinished = true;
    await this.#container.close();
    await this.#queue.close();
  }
}
