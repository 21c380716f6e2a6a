/** Reads a recording, newest first, while the server already answers. */
import { basename } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { MonitorEvent } from "plexo/monitor";
import type { RecordedPeriod, Recording, RecordingEventsOptions } from "plexo/record";
import type { Status } from "./api.ts";
import { Eras, leadMs } from "./eras.ts";
import { dayMs } from "./format.ts";
import { reasonOf } from "./history/decoding.ts";
import type { History } from "./history/index.ts";
import { Store, type StoreOptions } from "./history/store.ts";
import { Pauses } from "./pauses.ts";
import { seamMs } from "./queries/pieces.ts";

export interface LogOptions extends Pick<StoreOptions, "declarations"> {
  /** The caller closes it. */
  readonly recording: Recording;
  /** Opens the same files again, as they are now. */
  readonly reopen: (signal: AbortSignal) => Promise<Recording>;
  /** The names of its files. */
  readonly names: readonly string[];
  /** True if this process writes it. `reopen` then flushes it, and its logger completes cut parts. */
  readonly isOwn?: boolean;
  /** The part to show. */
  readonly span: { readonly fromMs?: number | undefined; readonly toMs?: number | undefined };
}

/** Where the network takes over from the log. */
export interface Seam {
  readonly timeMs: number;
  /** Whether the console has received this event of the log itself. */
  readonly isLive: (event: MonitorEvent) => boolean;
  /** True if the log and the live history have had the same events, and `timeMs` alone divides them. */
  readonly isCut?: boolean;
  /** True if the logger is known to have run until then, so that silence before it is no outage. */
  readonly isRecorded?: boolean;
}

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export type Rollups = RecordingEventsOptions["rollups"];

/** What to read of a span. */
interface Detail {
  /** Default: all. */
  readonly topic?: string | undefined;
  /** The widest buckets of which the extremes are enough. Default: 0, which reads all messages. */
  readonly rollupMs?: number;
}

/** The number of messages that can be read in about a second. */
export const quickCount = 250_000;
/** A log of so few messages is read in one pass. */
const smallCount = 10_000;
/** The least distance between two times of a recording that are told apart. */
const tickMs = 0.0005;
/** A page may plot many types, so more than `countMin` excerpts stay while they fit a share of the memory. */
const excerpts = { countMin: 3, countMax: 32, share: 0.15 };
/** A log of a day or more is loaded from its finest rollups, or from wider ones that leave this many buckets. */
const bucketsMin = 500;
/** The buckets of a recording's finest rollup. */
export const rollupMsMin = 900_000;
/** How many of the last messages are loaded in full detail if the rest comes from rollups. */
const recentCount = 15_000;
/** A logger may flush rarely. The waits for it double, and add up to 17 minutes. */
const seamTriesMax = 10;
/** These waits outlast the seam, after which a flushed log has all of it. */
const ownSeamTriesMax = 3;
/** A span ends within a part, whose rollup is then of no use. So it has at least this many parts. */
const spanPartsMin = 64;
/** Of cut files, and of warnings. */
const listedMax = 5;
const repairHint = "The page shows what can be read; plexo repair makes a whole file of that.";

export class RecordingLoader {
  /** The end of the log, in full detail. */
  readonly recent: Eras;
  /** The rest, which is thinned sooner. */
  readonly older: Eras;
  /** What a logger wrote after the log was opened. */
  readonly seam: Eras;
  /** What is shown of the log. It grows up to the seam. */
  readonly span: { fromMs: number; toMs: number };
  /** True if the logger has run until the seam, so that silence before it is no outage. */
  readonly isRecordedToSeam: boolean;
  readonly #options: LogOptions;
  /** The end of the span from which each history was read. */
  readonly #spanEnds = new WeakMap<History, number>();
  readonly #seam: Seam | undefined;
  readonly bytesMax: number;
  readonly #stop = new AbortController();
  /** Never rejects. */
  readonly #ended: Promise<unknown>;
  readonly #problems: Set<string>;
  readonly #clockNote: string | undefined;
  /** The most recently used is last. */
  #excerpts: (Span & Required<Detail> & { readonly eras: Eras })[] = [];
  #lastExcerpt: Promise<unknown> = Promise.resolve();
  #recording: Recording;
  /** The span that a page has last plotted. It is loaded before the rest. */
  visible: Span | undefined;
  #share: number | undefined = 0;
  /** The spans that are not yet loaded, the newest first. */
  #pending: Span[];

  constructor(options: LogOptions, bytesMax: number, seam?: Seam) {
    const { recording, span } = options;
    const { firstMs, lastMs, periods, messageCount, files } = recording.info;
    this.#options = options;
    this.#recording = recording;
    this.#seam = seam;
    this.bytesMax = bytesMax;
    const { ofParts, ofSteps, ofBreaks } = warningsOf(recording.info);
    // A live page is about now, and leaves past restarts to the plot.
    // Only a plot can tell whether late readings have filled a break.
    const isLeftToPlots = seam || recording.info.breaks.every((each) => each.hasLateReadings);
    const warnings = isLeftToPlots || ofBreaks === undefined ? ofParts : [...ofParts, ofBreaks];
    this.#problems = new Set(problemsOf(options.isOwn ? [] : files, warnings));
    this.#clockNote = seam || ofSteps === undefined ? undefined : `Note: ${ofSteps}.`;
    // A run in the future had a wrong clock, but the last run may have had one, too.
    const ends = periods.map((each) => each.lastMs).filter((each) => each <= Date.now());
    const endMs = Math.max(lastMs, ...ends, seam?.isRecorded ? seam.timeMs : lastMs);
    // After the clock was set back, the live history lacks the earlier events that now lie ahead.
    const aheadMs = seam?.isCut ? aheadOf(periods, seam.timeMs) : undefined;
    const isLogged = !options.isOwn && span.toMs === undefined && files.at(-1)?.isBeingWritten;
    this.isRecordedToSeam = seam?.isRecorded ?? isLogged === true;
    const latestMs = Math.max(endMs, ...periods.map((each) => each.lastMs));
    const isLate = (span.fromMs ?? 0) > endMs;
    const toMs =
      aheadMs ??
      Math.min(span.toMs ?? Infinity, seam?.timeMs ?? Infinity, isLate ? latestMs : endMs);
    this.span = { fromMs: Math.min(toMs, span.fromMs ?? (toMs < firstMs ? 0 : firstMs)), toMs };
    const lengthMs = toMs - this.span.fromMs;
    const rollupMs = Math.max(lengthMs >= dayMs ? rollupMsMin : 0, lengthMs / bucketsMin);
    const isRolledUp =
      rollupMs >= rollupMsMin &&
      messageCount > quickCount &&
      messageCount - (recording.rolledUpCount ?? 0) <= quickCount;
    const quickMs = ((endMs - firstMs) * (isRolledUp ? recentCount : quickCount)) / messageCount;
    const recentMs = messageCount <= smallCount ? Infinity : Math.max(1, Math.min(dayMs, quickMs));
    const isDetailed = messageCount <= quickCount || toMs - recentMs <= this.span.fromMs;
    const isWhole = seam === undefined && isDetailed;
    this.recent = this.#erasWith(isWhole ? undefined : { messages: 0.1, series: 0.05 });
    this.older = this.#erasWith({ messages: 0.02, series: 0.12 }, { isSummary: true });
    this.seam = new Eras(this.recent.store);
    const leastMs = isRolledUp ? (spanPartsMin * (endMs - firstMs)) / files.length : undefined;
    this.#pending = spansOf(this.span, recentMs, leastMs);
    this.#ended = Promise.all([
      this.#reporting(this.#load(isDetailed ? this.recent : this.older, rollupMs)).finally(() => {
        this.#share = undefined;
        this.#pending = [];
      }),
      seam && !seam.isCut && span.toMs === undefined && this.#reporting(this.#closeSeam(seam)),
    ]);
  }

  get status(): Pick<Status, "loadedShare" | "fileProblem" | "clockNote"> {
    return {
      ...(this.#clockNote !== undefined && { clockNote: this.#clockNote }),
      ...(this.#share !== undefined && { loadedShare: this.#share }),
      ...(this.#problems.size > 0 && { fileProblem: [...this.#problems].join(" ") }),
    };
  }

  /** The latest first. */
  get histories(): History[] {
    const endOf = (history: History): number => this.#spanEnds.get(history) ?? 0;
    const all = [this.older, this.recent, this.seam].flatMap((eras) => eras.all);
    // Spans are read in any order. Within one, the order of recording holds even if the clock has stepped.
    return all.sort((one, other) => endOf(one) - endOf(other)).reverse();
  }

  /** Whether a part of this span is still to be loaded. */
  isLoading(span: Span): boolean {
    return this.#pending.some((each) => overlap(each, span));
  }

  get recording(): Recording {
    return this.#recording;
  }

  get hasClockSteps(): boolean {
    return this.#recording.info.periods.length > 1;
  }

  /** The breaks that overlap a span. From the seam on, the console has its own history. */
  breaksIn({ fromMs, toMs }: Span): Recording["info"]["breaks"] {
    const endMs = Math.min(toMs, this.#seam?.timeMs ?? Infinity);
    return this.#recording.info.breaks.filter((each) => each.toMs > fromMs && each.fromMs < endMs);
  }

  /** The events of a span, without those that the console has received itself. */
  async *batches(
    { fromMs, toMs }: Span,
    topics?: readonly string[],
    rollups: Rollups = extremesOf(0),
  ): AsyncGenerator<readonly MonitorEvent[]> {
    const recording = this.#recording;
    const isStart = this.#isStart(fromMs);
    const seam = this.#seam;
    const isNear = seam !== undefined && toMs > seam.timeMs - seamMs;
    const options = { fromMs: isStart ? undefined : fromMs, toMs, topics, bySendTime: true };
    // The passes of a clock that was set back afterwards are not in the live history, whatever their times.
    let passCount = seam?.isCut ? passesOf(recording.info.periods, { fromMs, toMs }, seam) : 0;
    const isLogged = (event: MonitorEvent): boolean => {
      if ((event.clockStepMs ?? 0) < 0) passCount -= 1;
      return passCount > 0 || seam?.isLive(event) !== true;
    };
    for await (const batch of recording.batches({ ...options, rollups })) {
      yield isNear ? batch.filter(isLogged) : batch;
    }
  }

  /**
   * Reads a span again, in more detail; undefined if the log no longer has it.
   * @param padMs Read in addition on both sides, since the next query is likely to be near.
   */
  excerpt(
    wanted: Span,
    padMs: number,
    { topic, rollupMs = 0 }: Detail = {},
  ): Promise<readonly History[] | undefined> {
    const read = async (): Promise<readonly History[] | undefined> => {
      const { fromMs, toMs } = this.#within(wanted, 0);
      if (fromMs > toMs) return undefined;
      let found = this.#excerpts.find(
        (each) =>
          each.fromMs <= fromMs &&
          each.toMs >= toMs &&
          each.topic === topic &&
          each.rollupMs <= rollupMs,
      );
      if (found === undefined) {
        const eras = this.#erasWith({ messages: topic === undefined ? 0.03 : 0.005, series: 0.05 });
        const span = this.#within(wanted, padMs);
        // The summary in memory has what a logger has deleted since.
        const isWhole = await this.#read(span, eras, { topic, rollupMs }).catch(() => false);
        found = { ...span, topic, rollupMs, eras: isWhole ? eras : this.#erasWith(undefined) };
      }
      this.#excerpts = [...this.#excerpts.filter((each) => each !== found), found];
      while (this.#hasTooManyExcerpts) this.#excerpts.shift();
      const filled = found.eras.all.filter(({ lastMs }) => lastMs !== undefined);
      return filled.length > 0 ? filled : undefined;
    };
    // One at a time, which bounds the memory.
    const result = this.#lastExcerpt.then(read);
    this.#lastExcerpt = result;
    return result;
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#ended, this.#lastExcerpt]);
    if (this.#recording !== this.#options.recording) await this.#recording.close();
  }

  #isStart(fromMs: number): boolean {
    const { firstMs, periods } = this.#recording.info;
    return fromMs <= firstMs && periods.every((each) => each.firstMs >= fromMs);
  }

  get #hasTooManyExcerpts(): boolean {
    const { length } = this.#excerpts;
    if (length <= excerpts.countMin) return false;
    const bytes = this.#excerpts.reduce((sum, { eras }) => sum + eras.current.bytes, 0);
    return length > excerpts.countMax || bytes > excerpts.share * this.bytesMax;
  }

  #within(wanted: Span, padMs: number): Span {
    const { fromMs, toMs } = this.span;
    const startMs = Math.max(wanted.fromMs - padMs, fromMs);
    return { fromMs: startMs, toMs: Math.min(wanted.toMs + padMs, toMs) };
  }

  #erasWith(shares: StoreOptions["shares"], { isSummary = false } = {}): Eras {
    const { declarations } = this.#options;
    return new Eras(new Store({ bytesMax: this.bytesMax, shares, isSummary, declarations }));
  }

  async #reporting(work: Promise<void>): Promise<void> {
    await work.catch((error: unknown) => {
      this.#problems.add(`Its rest cannot be read: ${reasonOf(error)}.`);
    });
  }

  /** @param rest Gets all but the newest span. */
  async #load(rest: Eras, rollupMs: number): Promise<void> {
    const { fromMs: firstMs, toMs: lastMs } = this.span;
    const pending = this.#pending;
    const isVisible = (span: Span): boolean =>
      this.visible !== undefined && overlap(span, this.visible);
    let doneMs = 0;
    for (let span = pending[0]; span; span = pending.find(isVisible) ?? pending[0]) {
      const { fromMs, toMs } = span;
      const eras = toMs === lastMs ? this.recent : rest;
      await this.#read(span, eras, eras === this.older ? { rollupMs } : {}, (timeMs) => {
        const share = (doneMs + timeMs - fromMs) / (lastMs - firstMs || 1);
        this.#share = Math.min(1, Math.max(this.#share ?? 0, share));
        // A page is waiting for an excerpt, so that goes first.
        return this.#lastExcerpt;
      });
      pending.splice(pending.indexOf(span), 1);
      doneMs += toMs - fromMs;
    }
  }

  /** Adds what a running logger had not yet written when the console joined the network. */
  async #closeSeam(seam: Seam): Promise<void> {
    const { signal } = this.#stop;
    const endMs = seam.timeMs + seamMs;
    const triesMax = this.#options.isOwn ? ownSeamTriesMax : seamTriesMax;
    for (let tries = 0; tries < triesMax && this.span.toMs < endMs; tries += 1) {
      await setTimeout(1_000 * 2 ** tries, undefined, { signal });
      // Opening reads every part. A recording holds no file open, so the previous one needs no closing.
      if (this.#recording.info.lastMs < endMs) this.#recording = await this.#options.reopen(signal);
      const { lastMs, files } = this.#recording.info;
      const span = { fromMs: this.span.toMs + tickMs, toMs: Math.min(lastMs, endMs) };
      if (span.toMs >= span.fromMs) {
        this.span.toMs = span.toMs;
        await this.#read(span, this.seam, {});
      } else if (files.every(({ isComplete }) => isComplete)) return;
    }
  }

  /** @returns False if a part of the span has been deleted. */
  async #read(
    span: Span,
    eras: Eras,
    { topic, rollupMs }: Detail,
    onPause?: (timeMs: number) => Promise<unknown>,
  ): Promise<boolean> {
    const pauses = new Pauses();
    let [isWhole, count] = [true, 0];
    const topics = topic === undefined ? undefined : [topic];
    // A span begins with what held then. That precedes the cut, so no view takes it for new events.
    let isOpening = !this.#isStart(span.fromMs);
    let openedMs: number | undefined;
    for await (const batch of this.batches(span, topics, extremesOf(rollupMs))) {
      for (let event of batch) {
        openedMs ??= event.timeMs;
        if (isOpening && event.timeMs === openedMs && isState(event)) {
          event = { ...event, timeMs: openedMs - leadMs };
        } else if (isOpening) {
          eras.current.cutAt(openedMs);
          isOpening = false;
        }
        if (event.kind === "loss" && event.reason === "deleted") isWhole = false;
        else eras.add(event);
        this.#spanEnds.set(eras.current, span.toMs);
        if (event.kind === "loss" && event.reason === "damaged") {
          this.#problems.add("Some of its messages are damaged.").add(repairHint);
        }
        // A type may need a codec library. Its messages would be dropped unplotted while that loads.
        if (eras.store.schemas.isLoading) await eras.store.schemas.settled();
        if (++count % 64 !== 0 || !pauses.isDue) continue;
        await onPause?.(event.timeMs);
        await eras.current.settled();
        await pauses.pause();
        this.#stop.signal.throwIfAborted();
      }
    }
    if (isOpening && openedMs !== undefined) eras.current.cutAt(openedMs);
    await eras.current.settled();
    const { lastMs = span.toMs } = eras.current;
    const isSkipped = this.#isSkipped(lastMs, span.toMs);
    if (isSkipped) eras.current.interrupt();
    const isEnd = this.isRecordedToSeam && span.toMs >= this.span.toMs;
    const endMs = isEnd ? Math.max(span.toMs, this.#seam?.timeMs ?? 0) : span.toMs;
    eras.next(isSkipped ? lastMs : endMs);
    return isWhole;
  }

  /** Whether the recorder's clock has stepped away after the event at `lastMs`, before it reached `toMs`. */
  #isSkipped(lastMs: number, toMs: number): boolean {
    const { periods } = this.#recording.info;
    const period = periods.findLast(({ firstMs }) => firstMs <= lastMs);
    return period !== undefined && period !== periods.at(-1) && period.lastMs < toMs;
  }
}

/** Whether a recording may have made this event to say what holds at the start of a span. */
function isState(event: MonitorEvent): boolean {
  if (event.kind === "message") return event.role === "snapshot";
  if (event.kind === "program") return event.status === "running" || event.sinceMs !== undefined;
  return event.kind !== "loss";
}

/** The periods that a clock has ended after `timeMs`, because it was then set back. */
function periodsAhead(periods: readonly RecordedPeriod[], timeMs: number): RecordedPeriod[] {
  const isRunning = (periods.at(-1)?.lastMs ?? 0) <= Date.now();
  return periods.slice(0, isRunning ? -1 : undefined).filter(({ lastMs }) => lastMs > timeMs);
}

/** The end of those periods. One that lies days ahead had a wrong clock, and is left out. */
function aheadOf(periods: readonly RecordedPeriod[], timeMs: number): number | undefined {
  const ends = periodsAhead(periods, timeMs).map(({ lastMs }) => lastMs);
  const near = ends.filter((endMs) => endMs < timeMs + dayMs);
  return near.length === 0 ? undefined : Math.max(...near);
}

function passesOf(periods: readonly RecordedPeriod[], span: Span, seam: Seam): number {
  return periodsAhead(periods, seam.timeMs).filter(({ firstMs, lastMs }) =>
    overlap({ fromMs: firstMs, toMs: lastMs }, span),
  ).length;
}

function extremesOf(rollupMs = 0): Rollups {
  return { accepts: (widthMs) => widthMs <= rollupMs, hasExtremes: true };
}

function overlap(one: Span, other: Span): boolean {
  return one.fromMs <= other.toMs && one.toMs >= other.fromMs;
}

/**
 * Newest first. Each span is at least as long as all before it, so a log of any length has few.
 * @param leastMs Of a span that is read from rollups. Each cut costs time then, so they grow faster.
 */
function spansOf(whole: Span, recentMs: number, leastMs: number | undefined): Span[] {
  const spans: Span[] = [];
  for (let { toMs } = whole; toMs >= whole.fromMs; ) {
    const doneMs = whole.toMs - toMs;
    let lengthMs = Math.max(recentMs, doneMs);
    if (leastMs !== undefined && spans.length > 0) {
      lengthMs = Math.max(leastMs, 3 * doneMs);
      if (2 * lengthMs > toMs - whole.fromMs) lengthMs = Infinity;
    }
    const fromMs = Math.max(whole.fromMs, toMs - lengthMs);
    spans.push({ fromMs, toMs });
    toMs = fromMs - tickMs;
  }
  return spans;
}

interface Warnings {
  readonly ofParts: readonly string[];
  readonly ofSteps: string | undefined;
  readonly ofBreaks: string | undefined;
}

export function warningsOf({ warnings, periods, breaks }: Recording["info"]): Warnings {
  const ofParts = [...warnings];
  const ofBreaks = breaks.length > 0 ? ofParts.pop() : undefined;
  const ofSteps = periods.length > 1 ? ofParts.pop() : undefined;
  return { ofParts, ofSteps, ofBreaks };
}

function problemsOf(files: Recording["info"]["files"], warnings: readonly string[]): string[] {
  const cut = files.flatMap(({ path, isComplete, isBeingWritten }) =>
    isComplete || isBeingWritten ? [] : basename(path),
  );
  const notes = warnings.length === 0 ? [] : [`Note: ${listOf(warnings, "; ")}.`];
  if (cut.length === 0) return notes;
  const subject = `${listOf(cut, ", ")} ${cut.length === 1 ? "is" : "are"}`;
  return [`${subject} cut off, damaged or still being written.`, repairHint, ...notes];
}

function listOf(texts: readonly string[], separator: string): string {
  const rest = texts.length > listedMax ? [`and ${texts.length - listedMax} more`] : [];
  return [...texts.slice(0, listedMax), ...rest].join(separator);
}
