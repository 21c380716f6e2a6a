/** Counts what a recording contains. A complete file stores the result, so that opening it is quick. */
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import type { MonitorEvent, ProgramEvent } from "../../monitor/events.ts";
import { timeMsMax } from "./bytes.ts";
import { descriptionOfJson, eventOfJson, list, number, object, text } from "./event-json.ts";
import type { RecordedTopic, RecordingInfo } from "./types.ts";

const topicsMax = 65_536;
const programsMax = 10_000;
const reasonsMax = 256;
/** For the texts of all schemas together. */
const schemaLengthMax = 64 * 1024 * 1024;

type Counted = { -readonly [Name in keyof RecordedTopic]: RecordedTopic[Name] };
export type ContentsInfo = Omit<RecordingInfo, "byteCount" | "isComplete" | "files" | "warnings">;

export class Contents {
  #firstMs = Number.POSITIVE_INFINITY;
  #lastMs = 0;
  #messageCount = 0;
  #schemaLength = 0;
  readonly #topics = new Map<string, Counted>();
  readonly #programs = new Map<string, ProgramEvent>();
  readonly #losses = new Map<string, number>();

  /** The inverse of `JSON.stringify`. @throws {Error} if `value` is malformed. */
  static fromJson(value: unknown): Contents {
    const json = object(value);
    const contents = new Contents();
    if (json["isEmpty"] === true) return contents;
    contents.#firstMs = time(json["firstMs"]);
    contents.#lastMs = time(json["lastMs"]);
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

  get isEmpty(): boolean {
    return this.#firstMs > this.#lastMs;
  }

  get firstMs(): number {
    return this.isEmpty ? 0 : this.#firstMs;
  }

  get lastMs(): number {
    return this.#lastMs;
  }

  /** Roughly its size in a file, where it is compressed. */
  get byteCount(): number {
    return 200 + 30 * this.#topics.size + 40 * this.#programs.size + this.#schemaLength / 8;
  }

  get info(): ContentsInfo {
    const losses = [...this.#losses].map(([reason, count]) => ({ reason, count }));
    return {
      firstMs: this.firstMs,
      lastMs: this.#lastMs,
      messageCount: this.#messageCount,
      lostCount: losses.reduce((sum, { count }) => sum + count, 0),
      losses,
      topics: [...this.#topics.values()].sort((one, other) => (one.topic < other.topic ? -1 : 1)),
      programs: [...this.#programs.values()],
    };
  }

  toJSON(): unknown {
    return this.isEmpty ? { isEmpty: true } : this.info;
  }

  add(event: MonitorEvent): void {
    if (event.timeMs < this.#firstMs) this.#firstMs = event.timeMs;
    if (event.timeMs > this.#lastMs) this.#lastMs = event.timeMs;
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

  /** Adds the contents of a later part. */
  merge(other: Contents): void {
    this.#firstMs = Math.min(this.#firstMs, other.#firstMs);
    this.#lastMs = Math.max(this.#lastMs, other.#lastMs);
    this.#messageCount += other.#messageCount;
    for (const topic of other.#topics.values()) this.#addTopic(topic);
    for (const program of other.#programs.values()) this.#addProgram(program);
    for (const [reason, count] of other.#losses) this.#addLoss(reason, count);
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
    this.#programs.set(event.id, event);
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
