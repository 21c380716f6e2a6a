/** Writes events into one file after another, each of which can be read alone. */

import { stepMsMin } from "../../inspect/monitor/event-queue.ts";
import type {
  BootRun,
  MessageEvent,
  MonitorEvent,
  StatusEvent,
} from "../../inspect/monitor/events.ts";
import { clockSetMs, machineUptimeMs } from "../../io/boot-time.ts";
import { systemClock } from "../../io/clock.ts";
import { fileExists } from "../../io/large-file.ts";
import { freeBytesBeside, sizeOf } from "../../io/part-files.ts";
import { StoreError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { correctMoment } from "../file/boot-clock.ts";
import { addToCounts, type Counts } from "../file/counts.ts";
import type { EventWriter } from "../file/event-writer.ts";
import { createWriter } from "../file/writer.ts";
import { keptIdOf, Moment, withdrawalOf } from "../moment.ts";
import { type Destination, isDiskFull } from "./destination.ts";
import type { Settings } from "./options.ts";
import { Packer } from "./packer.ts";

interface Part {
  readonly path: string;
  readonly file: EventWriter;
  /** Of what the file was given. */
  readonly counts: Counts;
  /** A logger's unacknowledged messages since the last flush, each with the `messageCount` after it. */
  unflushed: { readonly event: MessageEvent; readonly count: number }[];
  /** When the next part is due. Undefined until the first event. */
  endMs: number | undefined;
  bytesMax: number;
  lastMs: number;
  /** If the recorder chooses, the part ends when this time has come and this count is used up. */
  oldMs: number;
  leftCount: number;
}

/** This share of a part stays free, for errors in the estimate of its size. */
const slack = 0.02;
/** An open part is large and slow to read, while a short one is mostly types and index. */
const chosenPart = { lengthMs: 3_600_000, eventCount: 10_000 } as const;
const retryMs = 2_000;
/** With less free space, a part would hold little more than its types. */
const resumeBytes = 32_768;

/** Calls must not overlap: a returned promise has to settle before the next call. */
export class PartWriter {
  /** The current or last file. */
  path: string | undefined;
  partCount = 0;
  messageCount = 0;
  lostCount = 0;
  /** The messages that a full disk has cost, without those that were lost before they came here. */
  unwrittenCount = 0;
  readonly #settings: Settings;
  readonly #destination: Destination;
  readonly #onError: (error: Error) => void;
  readonly #moment = new Moment();
  readonly #uptimeMs = machineUptimeMs();
  readonly #packer: Packer | undefined;
  #part: Part | undefined;
  /** Defined while the disk is full: when to try again, by the monotonic clock. */
  #retryMs: number | undefined;
  /** When the disk last became full. */
  #pausedAtMs = Number.POSITIVE_INFINITY;
  /** Messages that a full disk has cost, and that no part counts yet. */
  #unrecordedCount = 0;
  /** Unacknowledged messages that wait for room. Their stream limits their number. */
  readonly #held: MessageEvent[] = [];
  #pauseCount = 0;
  #lastMs = 0;
  /** The time of the first event. */
  #startMs: number | undefined;
  #hasStepped = false;
  #checkedMs = 0;
  #finishedBytes = 0;
  /** True if events were left out since the last part, so that the moment may contain news. */
  #hasSkipped = false;
  /** One for each kept value at the end of the last part, if events were left out since. */
  #withdrawals = new Map<string, StatusEvent>();

  /** @param onError Called when a write in the background fails. */
  constructor(settings: Settings, destination: Destination, onError: (error: Error) => void) {
    this.#onError = onError;
    this.#settings = settings;
    this.#destination = destination;
    this.#packer = settings.isLogger ? new Packer(settings, destination) : undefined;
  }

  get isDiskFull(): boolean {
    return this.#retryMs !== undefined;
  }

  /** Changes when the disk becomes full. Undefined until all held messages have been written again. */
  get epoch(): number | undefined {
    return this.isDiskFull || this.#held.length > 0 ? undefined : this.#pauseCount;
  }

  get byteCount(): number {
    const savedBytes = this.#packer?.savedBytes ?? 0;
    return this.#finishedBytes - savedBytes + (this.#part?.file.byteCount ?? 0);
  }

  /** Opens the first file. */
  async start(): Promise<void> {
    const earlier = this.#packer && (await this.#destination.recover());
    await this.#open().catch((cause: unknown) => this.#pause(cause));
    this.#packer?.add(earlier ?? [], false);
  }

  write(event: MonitorEvent): Wait {
    const part = this.#part;
    this.#lastMs = event.timeMs;
    if (part !== undefined && Math.abs(event.timeMs - this.#checkedMs) > retryMs)
      void this.#check(part);
    if (part !== undefined && fits(part, event)) return this.#append(part, event);
    if (systemClock.nowMs() < (this.#retryMs ?? 0)) return this.#lose(event);
    // The payload is valid only during this call.
    return this.#writeLater(event.kind === "message" ? copyOf(event) : event);
  }

  /** A logger must not go on writing into a deleted part. */
  async #check(part: Part): Promise<void> {
    this.#checkedMs = this.#lastMs;
    if (!this.#settings.isLogger || (await fileExists(part.path))) return;
    if (part !== this.#part || !(Number(part.endMs) > Number.NEGATIVE_INFINITY)) return;
    this.#settings.onWarning(`${part.path} was deleted or moved; recording goes on in a new part`);
    part.endMs = Number.NEGATIVE_INFINITY;
    this.#hasSkipped = true;
  }

  /** Writes only what the event leaves behind, at the start of the next part. */
  skip(event: MonitorEvent): void {
    this.#bootRunAt(event);
    if (!this.#hasSkipped && this.partCount > 0) {
      this.#withdrawals = withdrawalsOf(this.#moment.events(event.timeMs));
    }
    this.#hasSkipped = true;
    this.#moment.add(event);
  }

  /** Starts a part with the types, programs and kept values that hold at `timeMs`. */
  async begin(timeMs: number): Promise<Part> {
    const { partMs, partOffsetMs, choosesParts } = this.#settings;
    const part = this.#part ?? (await this.#open());
    part.endMs = (Math.floor((timeMs - partOffsetMs) / partMs) + 1) * partMs + partOffsetMs;
    const events = this.#moment.events(timeMs);
    // Otherwise a reader of all parts would keep a value whose withdrawal was left out.
    if (this.#withdrawals.size > 0) {
      for (const id of withdrawalsOf(events).keys()) this.#withdrawals.delete(id);
      for (const withdrawal of this.#withdrawals.values()) events.push({ ...withdrawal, timeMs });
      this.#withdrawals.clear();
    }
    for (const event of events) {
      if (this.#hasSkipped) addToCounts(part.counts, event);
      const wait = this.#hasSkipped ? part.file.write(event) : part.file.repeat(event);
      if (wait !== undefined) await wait;
    }
    this.#hasSkipped = false;
    // Otherwise kept values that fill a part would be repeated for every message.
    part.bytesMax = Math.max(this.#destination.partBytesMax, 2 * part.file.byteCount);
    part.oldMs = choosesParts ? timeMs + chosenPart.lengthMs : Number.POSITIVE_INFINITY;
    part.leftCount = Math.max(chosenPart.eventCount, 10 * events.length);
    const count = this.#unrecordedCount;
    if (count > 0) {
      this.#unrecordedCount = 0;
      const reason = "disk-full";
      await this.#append(part, { kind: "loss", timeMs, topic: undefined, count, reason });
    }
    // The moment already has their effect on the state, so they are history.
    for (let event = this.#held.shift(); event !== undefined; event = this.#held.shift()) {
      const ageMs = event.ageMs === undefined ? undefined : event.ageMs + timeMs - event.timeMs;
      await this.#append(part, {
        ...event,
        timeMs,
        ageMs,
        clockStepMs: undefined,
        isFetched: true,
      });
    }
    return part;
  }

  /** Resolves when the disk has the events so far. It may overlap other calls. */
  async flush(): Promise<void> {
    const part = this.#part;
    if (part === undefined) return;
    const { messageCount } = part.counts;
    try {
      await part.file.flush();
      part.unflushed = part.unflushed.filter(({ count }) => count > messageCount);
    } catch (cause) {
      if (part === this.#part || !isDiskFull(cause)) this.#pause(cause);
    }
  }

  /** Completes the current file. The next event opens another. */
  async finish(): Promise<void> {
    const part = this.#part;
    if (part === undefined) return;
    try {
      await part.file.close();
      this.#finishedBytes += part.file.byteCount;
    } catch (cause) {
      this.#pause(cause);
      if (!(await this.#countLoss(part))) return;
    } finally {
      this.#part = undefined;
    }
    this.#packer?.add([part.path], true);
  }

  /** @throws {StoreError} if the disk is still too full to record what was lost. */
  async close(): Promise<void> {
    try {
      await this.finish();
      if (this.#unrecordedCount > 0 && (await this.#hasRoom())) {
        await this.begin(this.#lastMs).catch((cause: unknown) => this.#pause(cause));
        await this.finish();
      }
    } finally {
      await this.#packer?.close();
    }
    if (this.#retryMs === undefined) return;
    const { path } = this.#settings;
    const lost = `the last ${this.#unrecordedCount} messages are lost`;
    const message = `cannot record to ${path}: the disk is full (ENOSPC); ${lost}`;
    throw new StoreError(message, { details: { path, code: "ENOSPC" } });
  }

  async #open(): Promise<Part> {
    const { hasParts, isLogger, overwrite, flushMs } = this.#settings;
    const path = await this.#destination.nextPath();
    const file = await createWriter(path, overwrite && !hasParts, {
      flushMs,
      packing: isLogger ? "unpacked" : undefined,
      onError: (error) => {
        if (!isLogger || !isDiskFull(error)) this.#onError(error);
        else if (this.#part?.path === path) this.#pause(error);
      },
    }).catch(async (cause: unknown) => {
      if (isLogger && isDiskFull(cause)) await this.#destination.discardLast();
      throw cause;
    });
    this.path = path;
    this.partCount += 1;
    const counts = { messageCount: 0, lostCount: 0 };
    const limits = { endMs: undefined, bytesMax: 0, lastMs: 0, oldMs: 0, leftCount: 0 };
    return (this.#part = { path, file, counts, unflushed: [], ...limits });
  }

  async #writeLater(event: MonitorEvent): Promise<void> {
    let part = this.#part;
    try {
      if (part?.endMs !== undefined && this.#retryMs === undefined && isInTime(part, event)) {
        // The size of the open chunk is only an estimate until it has been compressed.
        await part.file.flush().catch((cause: unknown) => this.#pause(cause));
      }
      const isUsed = part?.endMs !== undefined || this.#retryMs !== undefined;
      if (part !== undefined && isUsed && !fits(part, event, 3 * slack)) await this.finish();
      if (this.#retryMs !== undefined && !(await this.#hasRoom())) return this.#lose(event);
      part = this.#part;
      // A part that begins at a step repeats the state before it gets that step.
      correctMoment(this.#moment, { ...event, bootRun: this.#bootRunAt(event) });
      if (part?.endMs === undefined) part = await this.begin(event.timeMs);
    } catch (cause) {
      this.#pause(cause);
      return this.#lose(event);
    }
    await this.#append(part, event);
  }

  #append(part: Part, given: MonitorEvent): Wait {
    if (given.kind === "loss" && given.count === 0 && given.reason === "disk-full")
      return undefined;
    this.#startMs ??= given.timeMs;
    const bootRun = this.#bootRunAt(given);
    if (given.clockStepMs !== undefined) this.#hasStepped = true;
    const event = bootRun === undefined ? given : { ...given, bootRun };
    correctMoment(this.#moment, event);
    if (this.#settings.hasParts) this.#moment.add(event);
    if (event.kind === "message") this.messageCount += 1;
    else if (event.kind === "loss") this.lostCount += event.count;
    addToCounts(part.counts, event);
    if (event.kind === "message" && event.isUnacknowledged && this.#settings.isLogger)
      part.unflushed.push({ event: copyOf(event), count: part.counts.messageCount });
    if (this.#settings.hasParts) part.lastMs = Math.max(part.lastMs, event.timeMs);
    part.leftCount -= 1;
    try {
      const wait = part.file.write(event);
      // The times of the whole run depend on this event.
      return (bootRun === undefined ? wait : part.file.flush())?.catch((cause: unknown) =>
        this.#pause(cause),
      );
    } catch (cause) {
      return this.#pause(cause);
    }
  }

  /** Defined at the run's first step, if that goes ahead. */
  #bootRunAt({ timeMs, clockStepMs }: MonitorEvent): BootRun | undefined {
    if (clockStepMs === undefined || clockStepMs <= 0 || this.#hasStepped) return undefined;
    const startMs = this.#startMs ?? timeMs;
    const isSet = Math.abs(clockSetMs() - clockStepMs) < stepMsMin;
    return { isSet, startMs, partCount: this.partCount - 1, uptimeMs: this.#uptimeMs };
  }

  /** A logger waits for room. The next event ends its part. @throws Any other failure. */
  #pause(cause: unknown): undefined {
    const { isLogger, path, onWarning } = this.#settings;
    if (!isLogger || !isDiskFull(cause)) throw cause;
    if (this.#retryMs === undefined) {
      this.#pausedAtMs = systemClock.nowMs();
      const lost = "until there is room, messages are lost, except those that wait in a stream";
      onWarning(`the disk of ${path} is full; ${lost}`);
    }
    this.#retryMs = 0;
    this.#pauseCount += 1;
    if (this.#part !== undefined) this.#part.endMs = Number.NEGATIVE_INFINITY;
  }

  async #hasRoom(): Promise<boolean> {
    const { path, onWarning } = this.#settings;
    await this.#destination.pruneWhilePaused(systemClock.nowMs() - this.#pausedAtMs);
    const hasRoom = (await freeBytesBeside(path)) >= resumeBytes;
    this.#retryMs = hasRoom ? undefined : systemClock.nowMs() + retryMs;
    if (hasRoom)
      onWarning(`recording to ${path} again; ${this.#unrecordedCount} messages are lost`);
    return hasRoom;
  }

  #lose(event: MonitorEvent): undefined {
    this.skip(event);
    if (event.kind === "message" && event.isUnacknowledged)
      return void this.#held.push(copyOf(event));
    const counts = { messageCount: 0, lostCount: 0 };
    addToCounts(counts, event);
    this.unwrittenCount += counts.messageCount;
    this.#unrecordedCount += counts.messageCount + counts.lostCount;
  }

  /** Counts what a failed part was given, but does not have. @returns False if it has nothing. */
  async #countLoss({ path, file, counts, unflushed }: Part): Promise<boolean> {
    const byteCount = await sizeOf(path);
    const stored = file.countsWithin(byteCount);
    const messageCount = counts.messageCount - (stored?.messageCount ?? 0);
    const lostCount = counts.lostCount - (stored?.lostCount ?? 0);
    this.messageCount -= messageCount;
    this.lostCount -= lostCount;
    const held = unflushed.filter(({ count }) => count > (stored?.messageCount ?? 0));
    for (const { event } of held) this.#held.push(event);
    this.unwrittenCount += messageCount - held.length;
    this.#unrecordedCount += messageCount - held.length + lostCount;
    this.#hasSkipped = true;
    if (stored !== undefined) this.#finishedBytes += byteCount;
    else {
      this.partCount -= 1;
      await this.#destination.discardLast();
    }
    return stored !== undefined;
  }
}

function copyOf(event: MessageEvent): MessageEvent {
  return { ...event, payload: new Uint8Array(event.payload) };
}

/** The events that would withdraw the kept values of a moment, by topic, key and sender. */
function withdrawalsOf(moment: readonly MonitorEvent[]): Map<string, StatusEvent> {
  const withdrawals = new Map<string, StatusEvent>();
  for (const event of moment) {
    if (event.kind === "message") withdrawals.set(keptIdOf(event), withdrawalOf(event));
  }
  return withdrawals;
}

/** A step back of the clock starts a new part, because other readers need growing times in a file. */
function isInTime({ endMs, lastMs, oldMs, leftCount }: Part, { timeMs }: MonitorEvent): boolean {
  if (endMs === undefined || timeMs >= endMs || timeMs < lastMs - stepMsMin) return false;
  return timeMs < oldMs || leftCount > 0;
}

function fits(part: Part, event: MonitorEvent, freeShare = slack): boolean {
  const { bytesMax, file } = part;
  if (!isInTime(part, event)) return false;
  if (bytesMax === Number.POSITIVE_INFINITY) return true;
  return file.byteCount + bytesOf(event) <= (1 - freeShare) * bytesMax;
}

/** Roughly the most that an event takes, in a file or in memory, with `overheadBytes` for its fields. */
export function bytesOf(event: MonitorEvent, overheadBytes = 100): number {
  if (event.kind !== "message") return overheadBytes + JSON.stringify(event).length;
  return overheadBytes + event.payload.length + (event.key?.length ?? 0);
}
