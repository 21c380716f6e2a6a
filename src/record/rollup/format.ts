/** A rollup as JSON: the events of a part, without most messages of its runs. See docs/protocols/recordings.md. */
import type { SchemaText } from "../../codec/schema.ts";
import type { MessageEvent, MonitorEvent, RunTotals } from "../../inspect/monitor/events.ts";
import { isLate, readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { asBuffer } from "../../io/node-buffer.ts";
import { obtain } from "../../util/collections/obtain.ts";
import {
  descriptionOfJson,
  eventOfJson,
  list,
  number,
  object,
  optional,
  text,
} from "../file/event-json.ts";
import { roles } from "../file/layout.ts";
import { Totals } from "./totals.ts";

/** Raise it when the rules for runs change, or the cells that a payload gives. Readers ignore unknown versions. */
const version = 2;
/** Version 1 has no late messages, and its runs lack `pauseMs`. */
const readableVersions = new Set<unknown>([1, version]);

export function jsonOfRollup(events: readonly MonitorEvent[]): unknown {
  const schemas = new Map<SchemaText, number>();
  const sources = new Map<string, number>();
  const shapes = new Map<string, number>();
  let payloads = "";
  const rows = events.map((event) => {
    if (event.kind !== "message") return event;
    const { topic, sender, key, role, olderThan, schemaId, payload, skipped } = event;
    const schema = event.schema && indexIn(schemas, event.schema);
    const { isFetched, ageMs, storedAtMs } = event;
    const shared = { topic, sender, key, role, olderThan, schemaId, schema, isFetched };
    const source = JSON.stringify({ ...shared, isLate: isLate(event) || undefined });
    payloads += asBuffer(payload).toString("latin1");
    const { timeMs, sequence, sentAtMs } = event;
    const time = (ageMs ?? storedAtMs) === undefined ? timeMs : [timeMs, ageMs, storedAtMs];
    const row: unknown[] = [indexIn(sources, source), time, sequence, sentAtMs, payload.length];
    if (skipped) row.push(skipped.count, skipped.byteCount);
    if (skipped?.run) {
      const { fields, hasSchema, totals, pauseMs } = skipped.run;
      row.push(indexIn(shapes, JSON.stringify({ fields, hasSchema })), totals, pauseMs);
    }
    return row;
  });
  const tables = { schemas: [...schemas.keys()], sources: parsed(sources), shapes: parsed(shapes) };
  return { version, ...tables, payloads, rows };
}

function indexIn<Key>(table: Map<Key, number>, key: Key): number {
  return obtain(table, key, () => table.size);
}

function parsed(table: ReadonlyMap<string, number>): unknown[] {
  return [...table.keys()].map((each): unknown => JSON.parse(each));
}

interface Expected {
  readonly widthMs: number;
  /** Of the part. */
  readonly messageCount: number;
  /** If false, only the first and the last message of each run are returned. */
  readonly hasExtremes: boolean;
}

/** @throws {Error} if the rollup is malformed, has another version, or does not match its part. */
export function eventsOfRollup(value: unknown, expected: Expected): MonitorEvent[] {
  const json = object(value);
  if (!readableVersions.has(json["version"]))
    throw new RangeError("the rollup has another version");
  const schemas = list(json["schemas"]).map((schema) => descriptionOfJson({ schema }).schema);
  const sources = list(json["sources"]).map((each) => sourceOf(each, schemas));
  const shapes = list(json["shapes"]).map(shapeOf);
  const payloads = text(json["payloads"]);
  const buffer = new ArrayBuffer(payloads.length);
  asBuffer(new Uint8Array(buffer)).write(payloads, "latin1");
  const events: MonitorEvent[] = [];
  let [end, messageCount] = [0, 0];
  for (const each of list(json["rows"])) {
    if (!Array.isArray(each)) {
      const event = eventOfJson(each, number(object(each)["timeMs"]));
      if (event !== undefined) events.push(event);
      continue;
    }
    const row = list(each);
    const source = itemOf(sources, row[0]);
    const length = number(row[4]);
    end += length;
    const isExtreme = row.length === 7;
    if (isExtreme && !expected.hasExtremes) {
      source.skippedCount += number(row[5]) + 1;
      source.skippedBytes += number(row[6]) + length;
      continue;
    }
    const times = typeof row[1] === "number" ? undefined : list(row[1]);
    const message: Message = {
      kind: "message",
      timeMs: number(times?.[0] ?? row[1]),
      ageMs: optional(number, times?.[1]),
      storedAtMs: optional(number, times?.[2]),
      isFetched: source.isFetched,
      topic: source.topic,
      payload: new Uint8Array(buffer, end - length, length),
      sender: source.sender,
      sequence: optional(number, row[2]),
      key: source.key,
      sentAtMs: optional(number, row[3]),
      role: source.role,
      olderThan: source.olderThan,
      schemaId: source.schemaId,
      schema: source.schema,
      skipped: undefined,
      skipsTo: undefined,
    };
    const timeMs = source.isLate ? readingTimeOf(message) : message.timeMs;
    if (row.length > 5 && source.last !== undefined) {
      source.last.skipsTo = message.sequence;
      message.skipped = {
        count: source.skippedCount + number(row[5]),
        byteCount: source.skippedBytes + number(row[6]),
        sinceMs: source.lastMs,
        untilMs: timeMs,
        widthMs: expected.widthMs,
        run: isExtreme ? undefined : runOf(itemOf(shapes, row[7]), row[8], row[9]),
      };
    }
    source.skippedCount = source.skippedBytes = 0;
    source.last = message;
    source.lastMs = timeMs;
    messageCount += 1 + (message.skipped?.count ?? 0);
    events.push(message);
  }
  if (messageCount !== expected.messageCount) throw new RangeError("the rollup lacks messages");
  return events;
}

type Message = { -readonly [Key in keyof MessageEvent]: MessageEvent[Key] };
type Shared = "topic" | "sender" | "key" | "role" | "olderThan" | "schemaId" | "schema";

interface Source extends Pick<MessageEvent, Shared | "isFetched"> {
  readonly isLate: boolean;
  /** Its last returned message, the time of that, and what has been left out since. */
  last: Message | undefined;
  lastMs: number;
  skippedCount: number;
  skippedBytes: number;
}

function sourceOf(value: unknown, schemas: readonly (SchemaText | undefined)[]): Source {
  const json = object(value);
  return {
    topic: text(json["topic"]),
    sender: optional(text, json["sender"]),
    key: optional(text, json["key"]),
    role: roles.find((role) => role === json["role"]) ?? "message",
    olderThan: optional(text, json["olderThan"]),
    schemaId: optional(text, json["schemaId"]),
    schema: json["schema"] === undefined ? undefined : itemOf(schemas, json["schema"]),
    isFetched: json["isFetched"] === true || undefined,
    isLate: json["isLate"] === true,
    last: undefined,
    lastMs: 0,
    skippedCount: 0,
    skippedBytes: 0,
  };
}

type Shape = Omit<RunTotals, "totals" | "pauseMs">;

function shapeOf(value: unknown): Shape {
  const json = object(value);
  return { fields: list(json["fields"]).map(text), hasSchema: json["hasSchema"] === true };
}

function runOf({ fields, hasSchema }: Shape, value: unknown, pauseMs: unknown): RunTotals {
  const totals = list(value);
  if (totals.length === fields.length && totals.every(isStoredTotals)) {
    return { fields, hasSchema, totals, pauseMs: optional(number, pauseMs) };
  }
  throw new TypeError("the totals of a run are malformed");
}

function isStoredTotals(value: unknown): value is readonly number[] {
  const numbers = list(value);
  return numbers.length === Totals.storedCount && numbers.every(Number.isFinite);
}

function itemOf<Item>(items: readonly (Item | undefined)[], index: unknown): Item {
  const item = items[number(index)];
  if (item === undefined) throw new RangeError("an index is out of range");
  return item;
}
