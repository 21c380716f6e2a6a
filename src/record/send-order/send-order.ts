/** Presents a recording as if each late message had arrived when it was sent. */

import type {
  LossEvent,
  MessageEvent,
  MonitorEvent,
  ProgramEvent,
} from "../../inspect/monitor/events.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { earlierTimeOf, type Stretch } from "../file/late-index.ts";
import type { Part, PartChunk } from "../file/part.ts";
import type { Span } from "../file/periods.ts";
import type { RecordedTopic, RecordingInfo, RollupChoice } from "../file/types.ts";
import { withoutStep } from "../moment.ts";
import { choiceWithin, isOfVersion1 } from "../rollup/choice.ts";
import {
  bytesOf,
  type LateEvent,
  lateStretchesOf,
  lateWindowsOf,
  type Wanted,
  windowBytes,
} from "./late-reader.ts";
import { OvertakenSnapshots } from "./overtaken-snapshots.ts";
import { Passes } from "./passes.ts";
import { errorMsMax, moveDueToEnd, sortPending } from "./pending-order.ts";
import { Source, sequenceOf } from "./source.ts";

type Batch = readonly MonitorEvent[];
export type Batches = AsyncIterable<Batch> | Iterable<Batch>;
type Chunk = Pick<PartChunk, "events" | "setBackCount">;
export type Chunks = AsyncIterable<Chunk> | Iterable<Chunk>;

const batchCount = 4_096;
const sourcesMax = 100_000;

export class SendOrder {
  readonly #parts: readonly Part[];
  readonly #stretches: readonly Stretch[];
  readonly #passes: Passes;
  readonly #span: Span;
  readonly #isWanted: Wanted["isWanted"];
  readonly #rollups: RollupChoice | undefined;
  readonly #topics: ReadonlyMap<string | undefined, RecordedTopic>;
  /** The programs that have had no event yet. */
  readonly #unnamed: Map<string | undefined, ProgramEvent>;
  readonly #sleepers: ReadonlySet<string | undefined>;
  readonly #sources = new Map<string, Source>();
  readonly #overtaken = new OvertakenSnapshots();
  /** The sources that withhold a status for a limited time. None is due before `#dueMs`. */
  readonly #unsettled = new Set<Source>();
  #dueMs = Infinity;
  #windows: AsyncGenerator<LateEvent[], undefined> | undefined;
  #hasMore = true;
  /** The loaded late events. The earliest is last. */
  #queue: LateEvent[] = [];
  #queuedBytes = 0;
  /** Those of the queue that were shown before their turn. */
  readonly #shown = new Set<LateEvent>();
  readonly #output: MonitorEvent[] = [];
  #pass = 0;
  #nowMs = -Infinity;
  /** The time of the first event. The late events that were recorded before it stay in place. */
  #startMs = -Infinity;
  /** For the next event, because the one that reported the step may have moved. */
  #clockStepMs: number | undefined;

  constructor(
    parts: readonly Part[],
    info: RecordingInfo,
    span: Span,
    isWanted: Wanted["isWanted"],
    rollups?: RollupChoice,
  ) {
    this.#parts = parts;
    this.#stretches = lateStretchesOf(parts);
    this.#span = span;
    this.#isWanted = isWanted;
    this.#rollups = rollups && choiceWithin(rollups, span);
    this.#passes = new Passes(parts);
    this.#topics = new Map(info.topics.map((each) => [each.topic, each]));
    this.#sleepers = new Set(info.programs.filter(({ sleeps }) => sleeps).map(({ id }) => id));
    this.#unnamed = new Map(info.programs.map((each) => [each.id, each]));
  }

  /** Whether a part's rollup can stand in for its events. */
  canMerge(rollup: Batch, part: Part): boolean {
    const { isEmpty, hasLate } = part.own.late;
    // Without late events, a rollup ignores the latency of a stream.
    return hasLate || (isEmpty && !(isOfVersion1(rollup) && this.#affects(part)));
  }

  /** Whether late events move into a part, or across it. */
  #affects(part: Part): boolean {
    const [startMs, endMs] = [part.all.firstMs - errorMsMax, part.all.lastMs + errorMsMax];
    const isNear = ({ fromMs, toMs, lastMs }: Stretch): boolean =>
      fromMs <= endMs && Math.max(toMs, lastMs) >= startMs;
    // The stretches leave out a stream's usual latency, which reaches only into the previous part.
    const next = this.#parts[this.#parts.indexOf(part) + 1]?.own.late.stretches ?? [];
    return next.some(isNear) || this.#stretches.some(isNear);
  }

  /** @param chunks The next events of a part, in the order of recording. */
  async *merge(chunks: Chunks, part: Part): AsyncGenerator<Batch> {
    for await (const { events, setBackCount } of chunks)
      yield* this.#mergeBatch(events, this.#passes.of(part, setBackCount), part);
  }

  /** @param events Those of a break. They have the time of its start or of its end. */
  async *mergeBreak(events: Batch, before: Part, part: Part): AsyncGenerator<Batch> {
    const startCount = events.findLastIndex(({ timeMs }) => timeMs === before.all.endMs) + 1;
    yield* this.#mergeBatch(events.slice(0, startCount), this.#pass);
    yield* this.#mergeBatch(events.slice(startCount), this.#passes.of(part, 0));
  }

  /** @param part The part that has the events; undefined for those of a break. */
  async *#mergeBatch(events: Batch, pass: number, part?: Part): AsyncGenerator<Batch> {
    // An earlier release has listed no late events, so they stay in place.
    const isIndexed = part?.own.late.isEmpty === false;
    for (const event of events) {
      const { timeMs, clockStepMs } = event;
      const beginsPass = pass > this.#pass;
      if (beginsPass) {
        // The step lies between the late events of the two passes.
        yield* this.#endPassesBefore(pass, timeMs);
        this.#clockStepMs = clockStepMs ?? this.#clockStepMs;
      }
      const isMoved = isIndexed && timeMs >= this.#startMs && earlierTimeOf(event) !== undefined;
      while (!this.#advanceTo(timeMs, isMoved)) yield await this.#pause(timeMs);
      if (!beginsPass) this.#clockStepMs = clockStepMs ?? this.#clockStepMs;
      if (!isMoved) this.#add(withoutStep(event), part === undefined);
      else if (event.kind === "message") {
        this.#sourceOf(event).passLate(event);
        this.#overtaken.passLate(event);
      }
    }
    yield this.#output.splice(0);
  }

  /** The late events between the last recorded one and the end of the span. */
  async *finish(): AsyncGenerator<Batch> {
    const { fromMs, toMs } = this.#span;
    yield* this.#endPassesBefore(this.#passes.last, fromMs);
    while (!this.#advanceTo(toMs, true)) yield await this.#pause(fromMs);
    yield this.#output.splice(0);
  }

  /** @param timeMs That of the next event. */
  async *#endPassesBefore(pass: number, timeMs: number): AsyncGenerator<Batch> {
    for (; this.#pass < pass; this.#pass++)
      while (!this.#advanceTo(Infinity, true)) yield await this.#pause(timeMs);
  }

  /** It reads ahead, because the next late event of a source shows whether an outage was filled. */
  get #needsWindow(): boolean {
    return this.#hasMore && this.#queuedBytes < windowBytes / 2;
  }

  /** Shows what precedes a time of the current pass. @returns False if it must be called again after `#pause`. */
  #advanceTo(timeMs: number, isInclusive: boolean): boolean {
    while (!this.#needsWindow && this.#output.length < batchCount) {
      const first = this.#queue.at(-1);
      const next = first?.pass === this.#pass ? first : undefined;
      const nextMs = Math.min(next?.sentMs ?? Infinity, this.#dueMs);
      if (nextMs === Infinity || nextMs > timeMs || (nextMs === timeMs && !isInclusive))
        return true;
      if (next?.sentMs !== nextMs) {
        this.#settle();
        continue;
      }
      this.#queue.pop();
      this.#queuedBytes -= bytesOf(next);
      if (!this.#shown.has(next)) {
        const source = this.#sourceOf(next.event);
        this.#showPending(source, moveDueToEnd(source.pending, next), nextMs, next.recordedPass);
      }
      this.#shown.delete(next);
    }
    return false;
  }

  /** Loads more late events if necessary, and returns the events so far. */
  async #pause(timeMs: number): Promise<Batch> {
    if (this.#needsWindow) {
      const { fromMs, toMs } = this.#span;
      if (this.#windows === undefined) this.#startMs = Math.min(timeMs, fromMs);
      this.#windows ??= lateWindowsOf(this.#parts, {
        startMs: this.#startMs,
        toMs,
        isWanted: this.#isWanted,
        rollups: this.#rollups,
        passes: this.#passes,
      });
      const { value } = await this.#windows.next();
      if (value === undefined) this.#hasMore = false;
      else this.#enqueue(value);
    }
    return this.#output.splice(0);
  }

  #enqueue(window: readonly LateEvent[]): void {
    const sources = new Set<Source>();
    for (const late of window) {
      const source = this.#sourceOf(late.event);
      if (!sources.has(source)) source.pending.reverse();
      sources.add(source);
      source.pending.push(late);
      this.#queuedBytes += bytesOf(late);
    }
    for (const source of sources) sortPending(source);
    this.#queue = window.toReversed().concat(this.#queue);
  }

  #add(event: MonitorEvent, isOfBreak: boolean): void {
    if (event.kind === "program") this.#unnamed.delete(event.id);
    if (event.kind === "program" || event.kind === "loss" || !this.#isWanted(event)) {
      this.#emit(event);
      return;
    }
    if (event.kind !== "type" && this.#overtaken.hides(event)) return;
    const source = this.#sourceOf(event);
    if (event.kind === "type") {
      source.isDescribed = true;
      this.#emit(event);
    } else if (event.kind === "status") {
      if (source.addStatus(event, isOfBreak)) this.#emit(source.afterReadings(event));
      // A withheld status must not be shown before its own time.
      this.#nowMs = event.timeMs;
    } else {
      const isEarlier = (late: LateEvent): boolean =>
        Number(sequenceOf(late)) <= Number(event.sequence);
      this.#showPending(
        source,
        source.pending.findLastIndex((late) => !isEarlier(late)) + 1,
        event.timeMs,
        this.#pass,
      );
      if (source.addMessage(event))
        this.#emit(source.isContinued ? { ...event, isContinued: true } : event);
    }
    this.#watch(source);
  }

  /**
   * Shows a source's pending events until `leftCount` remain. An age is an estimate, so sequence numbers
   * decide the order: an old value must not follow a newer one.
   * @param nowPass The pass whose clock has given `nowMs`. The times of an earlier one are not comparable.
   */
  #showPending(source: Source, leftCount: number, nowMs: number, nowPass: number): void {
    const { pending } = source;
    const isClockWrong = (pending[leftCount]?.sentMs ?? 0) > nowMs + errorMsMax;
    while (pending.length > leftCount) {
      const late = pending.pop();
      if (late === undefined) break;
      const { event, sentMs } = late;
      const timeMs = isClockWrong || late.recordedPass < nowPass ? sentMs : Math.min(sentMs, nowMs);
      this.#shown.add(late);
      source.showLate(late, timeMs);
      if (event.kind === "message") {
        this.#overtaken.addLate(event, timeMs);
        this.#introduce(source, event, timeMs);
        const { ageMs: _ageMs, isFetched: _isFetched, clockStepMs: _clockStepMs, ...rest } = event;
        this.#emit(Object.assign(rest, { timeMs }, source.isContinued && { isContinued: true }));
      } else this.#emit({ ...withoutStep(event), timeMs });
    }
    this.#watch(source);
  }

  /** The recorder learns only later of a sender that has started during an outage. */
  #introduce(source: Source, { topic, sender, schema }: MessageEvent, timeMs: number): void {
    const program = this.#unnamed.get(sender);
    this.#unnamed.delete(sender);
    if (program !== undefined)
      this.#emit({ ...program, timeMs, status: "running", isBackdated: true });
    if (source.isDescribed) return;
    source.isDescribed = true;
    const { kept, answerTopic } = this.#topics.get(topic) ?? {};
    if (kept) this.#emit({ kind: "type", timeMs, topic, sender, schema, kept, answerTopic });
  }

  #watch(source: Source): void {
    if (source.dueMs === Infinity) return;
    this.#unsettled.add(source);
    this.#dueMs = Math.min(this.#dueMs, this.#dueMsOf(source));
  }

  /** A pass ends with the recorded state, unless a source's late readings continue in the next. */
  #dueMsOf({ dueMs }: Source): number {
    if (dueMs === Infinity && this.#pass < this.#passes.last) return Infinity;
    return Math.min(dueMs, this.#passes.endMsOf(this.#pass));
  }

  #settle(): void {
    const timeMs = Math.max(this.#dueMs, this.#nowMs);
    const sources = [...this.#unsettled];
    this.#unsettled.clear();
    this.#dueMs = Infinity;
    for (const source of sources) {
      if (this.#dueMsOf(source) > timeMs) this.#watch(source);
      else for (const status of source.settle(timeMs)) this.#emit(status);
    }
  }

  #emit(event: MonitorEvent): void {
    const clockStepMs = this.#clockStepMs;
    this.#clockStepMs = undefined;
    this.#nowMs = event.timeMs;
    this.#output.push(clockStepMs === undefined ? event : { ...event, clockStepMs });
  }

  #sourceOf({ topic, sender }: Pick<LossEvent, "topic" | "sender">): Source {
    return obtain(this.#sources, `${topic} ${sender}`, () => {
      if (this.#sources.size >= sourcesMax) this.#forgetIdle();
      const source = new Source();
      source.sleeps = this.#sleepers.has(sender);
      source.isKept = this.#topics.get(topic)?.kept !== undefined;
      return source;
    });
  }

  #forgetIdle(): void {
    for (const [id, { pending }] of this.#sources)
      if (pending.length === 0) this.#sources.delete(id);
  }
}
