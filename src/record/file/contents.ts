/** Counts what a recording contains. A complete file stores the result, so that opening it is quick. */

import type { MonitorEvent, ProgramEvent } from "../../inspect/monitor/events.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { type BootStep, correctedTime } from "./boot-clock.ts";
import { timeMsMax } from "./bytes.ts";
import {
  bootRunOfJson,
  descriptionOfJson,
  eventOfJson,
  list,
  number,
  object,
  text,
} from "./event-json.ts";
import { LateIndex } from "./late-index.ts";
import { pauseMsMax, stepOf } from "./periods.ts";
import type { RecordedPeriod, RecordedTopic, RecordingInfo } from "./types.ts";

const topicsMax = 65_536;
const programsMax = 10_000;
const periodsMax = 10_000;
const reasonsMax = 256;
/** For the texts of all schemas together. */
const schemaLengthMax = 64 * 1024 * 1024;

type Counted = { -readonly [Name in keyof RecordedTopic]: RecordedTopic[Name] };
export type ContentsInfo = Omit<
  RecordingInfo,
  "byteCount" | "isComplete" | "files" | "breaks" | "warnings"
>;

export class Contents {
  /** Of one file, so `merge` leaves it out. */
  late: LateIndex = new LateIndex();
  /** Of one file too. */
  bootStep: BootStep | undefined;
  readonly #periods: { firstMs: number; lastMs: number }[] = [];
  /** The step that the first event reports, which separates it from the previous part. */
  #firstStepMs: number | undefined;
  #messageCount = 0;
  #schemaLength = 0;
  readonly #topics = new Map<string, Counted>();
  readonly #programs = new Map<string, ProgramEvent>();
  readonly #losses = new Map<string, number>();

  /**
   * The inverse of `JSON.stringify`.
   * @param times Of some events. They show where the clock jumped in a file that lists no periods.
   * @throws {Error} if `value` is malformed.
   */
  static fromJson(value: unknown, times: readonly number[] = []): Contents {
    const json = object(value);
    const contents = new Contents();
    if (json["isEmpty"] === true) return contents;
    if (json["periods"] === undefined) {
      const [firstMs, lastMs] = [time(json["firstMs"]), time(json["lastMs"])];
      contents.#addTime(firstMs, false);
      for (const timeMs of times) {
        contents.#addTime(
          Math.max(firstMs, Math.min(timeMs, lastMs)),
          timeMs - contents.endMs > pauseMsMax,
        );
      }
      contents.#addTime(lastMs, false);
    }
    for (const each of list(json["periods"] ?? []).map(object)) {
      contents.#addTime(time(each["firstMs"]), true);
      contents.#addTime(time(each["lastMs"]), false);
    }
    if (json["firstStepMs"] !== undefined) contents.#firstStepMs = number(json["firstStepMs"]);
    if (json["late"] !== undefined) contents.late = LateIndex.fromJson(json["late"]);
    if (json["bootStep"] !== undefined) {
      const step = object(json["bootStep"]);
      const [timeMs, stepMs] = [time(step["timeMs"]), time(step["stepMs"])];
      contents.bootStep = { ...bootRunOfJson(step), timeMs, stepMs };
    }
    contents.#messageCount = number(json["messageCount"]);
    for (const each of list(json["topics"]).map(object)) {
      contents.#addTopic({
        topic: text(each["topic"]),
        messageCount: number(each["messageCount"]),
        byteCount: number(each["byteCount"]),
        lostCount: number(each["lostCount"]),
        ...descriptionOfJson(each),
      });
    }
    for (const each of list(json["programs"]).map(object)) {
      const event = eventOfJson(each, time(each["timeMs"]));
      if (event?.kind === "program") contents.#addProgram(event);
    }
    for (const each of list(json["losses"]).map(object)) {
      contents.#addLoss(text(each["reason"]), number(each["count"]));
    }
    return contents;
  }

  static ofTimes({ firstMs, lastMs }: RecordedPeriod): Contents {
    const contents = new Contents();
    contents.#periods.push({ firstMs, lastMs });
    return contents;
  }

  get isEmpty(): boolean {
    return this.#periods.length === 0;
  }

  get messageCount(): number {
    return this.#messageCount;
  }

  get periods(): readonly RecordedPeriod[] {
    return this.#periods;
  }

  /** The earliest time. */
  get firstMs(): number {
    return this.#periods.reduce((least, { firstMs }) => Math.min(least, firstMs), this.startMs);
  }

  /** The latest time. */
  get lastMs(): number {
    return this.#periods.reduce((most, { lastMs }) => Math.max(most, lastMs), 0);
  }

  /** The time of the first event. */
  get startMs(): number {
    return this.#periods[0]?.firstMs ?? 0;
  }

  /** The time of the last event. */
  get endMs(): number {
    return this.#periods.at(-1)?.lastMs ?? 0;
  }

  /** Roughly its size in a file, where it is compressed. */
  get byteCount(): number {
    return 200 + 30 * this.#topics.size + 40 * this.#programs.size + this.#schemaLength / 8;
  }

  get info(): ContentsInfo {
    const losses = [...this.#losses].map(([reason, count]) => ({ reason, count }));
    return {
      firstMs: this.firstMs,
      lastMs: this.lastMs,
      periods: this.#periods,
      messageCount: this.#messageCount,
      lostCount: losses.reduce((sum, { count }) => sum + count, 0),
      losses,
      topics: [...this.#topics.values()].sort((one, other) => (one.topic < other.topic ? -1 : 1)),
      programs: [...this.#programs.values()],
    };
  }

  toJSON(): unknown {
    const late = this.late.isEmpty ? undefined : this.late;
    return this.isEmpty
      ? { isEmpty: true }
      : { ...this.info, firstStepMs: this.#firstStepMs, bootStep: this.bootStep, late };
  }

  add(event: MonitorEvent): void {
    this.#addEventTime(event);
    this.late.add(event);
    if (event.bootRun !== undefined)
      this.bootStep ??= { ...event.bootRun, timeMs: event.timeMs, stepMs: event.clockStepMs ?? 0 };
    if (event.kind === "message") {
      this.#messageCount += 1;
      const topic = this.#obtain(event.topic);
      topic.messageCount += 1;
      topic.byteCount += event.payload.length;
    } else if (event.kind === "type") {
      this.#describe(this.#obtain(event.topic), event);
    } else if (event.kind === "program") {
      this.#addProgram(event);
    } else if (event.kind === "loss") {
      this.#addLoss(event.reason, event.count);
      if (event.topic !== undefined) this.#obtain(event.topic).lostCount += event.count;
    }
  }

  /** Moves the period before the step, and joins it with the next. */
  correct(step: BootStep): void {
    this.#firstStepMs = undefined;
    for (const [id, program] of this.#programs) {
      if (program.timeMs < step.timeMs)
        this.#programs.set(id, { ...program, timeMs: correctedTime(program.timeMs, step) });
    }
    const [first, second] = this.#periods;
    if (first === undefined || first.firstMs >= step.timeMs) return;
    const firstMs = correctedTime(first.firstMs, step);
    const lastMs = second?.lastMs ?? correctedTime(first.lastMs, step);
    this.#periods.splice(0, 2, { firstMs, lastMs });
  }

  /** Adds the contents of a later part. */
  merge(other: Contents): void {
    for (const [at, { firstMs, lastMs }] of other.#periods.entries()) {
      if (at > 0) this.#addTime(firstMs, true);
      else this.#addEventTime({ timeMs: firstMs, clockStepMs: other.#firstStepMs });
      this.#addTime(lastMs, false);
    }
    this.#messageCount += other.#messageCount;
    for (const topic of other.#topics.values()) this.#addTopic(topic);
    for (const program of other.#programs.values()) this.#addProgram(program);
    for (const [reason, count] of other.#losses) this.#addLoss(reason, count);
  }

  #addEventTime(event: Pick<MonitorEvent, "timeMs" | "clockStepMs">): void {
    const { timeMs, clockStepMs } = event;
    if (clockStepMs !== undefined && (this.isEmpty || timeMs === this.startMs)) {
      this.#firstStepMs = clockStepMs;
    }
    this.#addTime(timeMs, stepOf(this.endMs, event) !== undefined);
  }

  /** Beyond the limit, the last period grows in both directions. */
  #addTime(timeMs: number, isStep: boolean): void {
    const period = this.#periods.at(-1);
    if (period === undefined || (isStep && this.#periods.length < periodsMax)) {
      this.#periods.push({ firstMs: timeMs, lastMs: timeMs });
    } else if (timeMs > period.lastMs) period.lastMs = timeMs;
    else if (timeMs < period.firstMs) period.firstMs = timeMs;
  }

  /** Topics beyond the limit count only in the totals. */
  #obtain(topic: string): Counted {
    const known = this.#topics.get(topic);
    if (known !== undefined) return known;
    const description = { schema: undefined, kept: undefined, answerTopic: undefined };
    const counted = { topic, messageCount: 0, byteCount: 0, lostCount: 0, ...description };
    if (this.#topics.size < topicsMax) this.#topics.set(topic, counted);
    return counted;
  }

  #addTopic(other: RecordedTopic): void {
    const topic = this.#obtain(other.topic);
    topic.messageCount += other.messageCount;
    topic.byteCount += other.byteCount;
    topic.lostCount += other.lostCount;
    this.#describe(topic, other);
  }

  #describe(topic: Counted, given: Pick<RecordedTopic, "schema" | "kept" | "answerTopic">): void {
    topic.kept = given.kept ?? topic.kept;
    topic.answerTopic = given.answerTopic ?? topic.answerTopic;
    const schemaLength = this.#schemaLength + lengthOf(given.schema) - lengthOf(topic.schema);
    if (given.schema === undefined || schemaLength > schemaLengthMax) return;
    this.#schemaLength = schemaLength;
    topic.schema = given.schema;
  }

  #addProgram(event: ProgramEvent): void {
    const { clockStepMs: _clockStepMs, bootRun: _bootRun, ...program } = event;
    this.#programs.set(event.id, program);
    evictOldest(this.#programs, programsMax);
  }

  #addLoss(given: string, count: number): void {
    const reason = this.#losses.has(given) || this.#losses.size < reasonsMax ? given : "other";
    this.#losses.set(reason, (this.#losses.get(reason) ?? 0) + count);
  }
}

function lengthOf(schema: RecordedTopic["schema"]): number {
  return (schema?.text.length ?? 0) + (schema?.descriptorSet?.length ?? 0);
}

function time(value: unknown): number {
  const timeMs = number(value);
  if (timeMs < 0 || timeMs > timeMsMax) throw new RangeError("a time is out of range");
  return timeMs;
}
