/** The types, programs and kept values that hold after a stream of events. */

import { stepMsMin } from "../inspect/monitor/event-queue.ts";
import type {
  MessageEvent,
  MonitorEvent,
  ProgramEvent,
  StatusEvent,
  TypeEvent,
} from "../inspect/monitor/events.ts";
import { concernsSender, type OrderedValues, placeValue } from "../inspect/monitor/order.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";

const valuesMax = 200_000;
const bytesMax = 128 * 1024 * 1024;
const topicsMax = 65_536;
const programsMax = 10_000;
/** Programs that have gone are forgotten in batches of this size. */
const departuresMax = 256;

type Sender = string | undefined;

interface Value {
  /** Reused by the next value of the same key, if that fits. */
  buffer: Uint8Array;
  length: number;
  sequence: number | undefined;
  sentAtMs: number | undefined;
  hasRecorderClock: boolean;
  schemaId: MessageEvent["schemaId"];
  schema: MessageEvent["schema"];
  /** Increases with each value that arrives. */
  arrival: number;
  stale: StatusEvent | undefined;
}

interface Topic {
  /** Until this is known, the last messages are stored too: they may precede their type. */
  isKept: boolean;
  readonly types: Map<Sender, TypeEvent>;
  /** By key. */
  readonly values: Map<string | undefined, OrderedValues<Value>>;
  /** The keys that may have a stale value. Only their senders have to be searched. */
  readonly staleKeys: Set<string | undefined>;
}

export class Moment {
  readonly #topics = new Map<string, Topic>();
  readonly #programs = new Map<string, ProgramEvent>();
  #valueCount = 0;
  #byteCount = 0;
  #arrivalCount = 0;
  #departureCount = 0;
  #omittedCount = 0;

  /** Roughly the size of its payloads, keys and schemas. */
  get byteCount(): number {
    return this.#byteCount;
  }

  /** Copies what it keeps of a payload. */
  add(given: MonitorEvent): void {
    const event = withoutStep(given);
    if (event.kind === "message") this.#addMessage(event);
    else if (event.kind === "status") this.#addStatus(event);
    else if (event.kind === "type") this.#addType(event);
    else if (event.kind === "program") this.#addProgram(event);
    else if (event.reason === "state-full") this.#omittedCount += event.count;
  }

  /**
   * The events that restore this moment: programs, types, kept values from the oldest to the newest,
   * and staleness. A program that has gone appears only while it has a kept value. Kept values that
   * exceeded the limits are counted in a loss with the reason `state-full`. The payloads are copies.
   */
  events(timeMs: number): MonitorEvent[] {
    this.#forgetDeparted();
    const events: MonitorEvent[] = [];
    for (const { sinceMs: _sinceMs, ...program } of this.#programs.values()) {
      events.push({ ...program, timeMs, status: "running" });
    }
    const values: { message: MessageEvent; stale: StatusEvent | undefined; arrival: number }[] = [];
    for (const [topic, { isKept, types, values: byKey }] of this.#topics) {
      for (const type of types.values()) events.push({ ...type, timeMs });
      for (const [key, bySender] of isKept ? byKey : []) {
        let arrival = 0;
        for (const [sender, value] of bySender) {
          const { sequence, sentAtMs, schemaId, schema, stale } = value;
          // A newer value follows the older ones of its key, even if it has arrived before them.
          arrival = Math.max(arrival, value.arrival);
          const payload = value.buffer.slice(0, value.length);
          const fields = { topic, payload, sender, sequence, key, sentAtMs };
          const described = { ...(schemaId && { schemaId }), ...(schema && { schema }) };
          const message = {
            kind: "message",
            timeMs,
            ...fields,
            ...described,
            role: "snapshot",
          } as const;
          values.push({ message, stale, arrival });
        }
      }
    }
    values.sort((one, other) => one.arrival - other.arrival);
    for (const { message } of values) events.push(message);
    for (const { stale } of values) if (stale) events.push({ ...stale, timeMs });
    for (const program of this.#programs.values()) {
      const { sinceMs = program.timeMs } = program;
      if (isGone(program)) events.push({ ...program, timeMs, sinceMs });
    }
    const count = this.#omittedCount;
    if (count > 0) {
      events.push({ kind: "loss", timeMs, topic: undefined, count, reason: "state-full" });
    }
    return events;
  }

  /** Moves the send times that were read from the recorder's clock, each at most once. */
  moveSendTimes(stepMs: number): void {
    for (const { values } of this.#topics.values()) {
      for (const bySender of values.values()) {
        for (const value of bySender.values()) {
          if (value.hasRecorderClock && value.sentAtMs !== undefined) value.sentAtMs += stepMs;
          value.hasRecorderClock = false;
        }
      }
    }
  }

  #obtain(name: string): Topic | undefined {
    let topic = this.#topics.get(name);
    if (topic === undefined && this.#topics.size < topicsMax) {
      topic = { isKept: false, types: new Map(), values: new Map(), staleKeys: new Set() };
      this.#topics.set(name, topic);
    }
    return topic;
  }

  #addMessage(event: MessageEvent): void {
    const { key, sender, payload, role } = event;
    if (role === "request" || role === "reply" || event.isFetched) return;
    const isKept = key !== undefined || role === "snapshot";
    const topic = this.#obtain(event.topic);
    if (topic === undefined) {
      if (isKept) this.#omittedCount += 1;
      return;
    }
    if (isKept) topic.isKept = true;
    else if (!topic.isKept && topic.types.has(sender)) return;
    let value = topic.values.get(key)?.get(sender);
    const isNewSender = value === undefined;
    const room = value?.buffer.length ?? -1;
    if (value === undefined || room < payload.length || room > 2 * payload.length + 64) {
      this.#remove(topic, key, sender);
      value = this.#insert(topic, event);
      if (value === undefined) return;
    }
    value.buffer.set(payload);
    value.length = payload.length;
    value.sequence = event.sequence;
    value.sentAtMs = event.sentAtMs;
    value.hasRecorderClock = hasRecorderClock(event);
    value.schemaId = event.schemaId;
    value.schema = event.schema;
    value.arrival = this.#arrivalCount++;
    value.stale = undefined;
    this.#place(topic, event, value);
    if (isNewSender && topic.staleKeys.has(key)) this.#removePredecessors(topic, key, sender);
  }

  #place(topic: Topic, { key, sender, olderThan }: MessageEvent | StatusEvent, value: Value): void {
    const bySender = topic.values.get(key);
    if (bySender !== undefined && bySender.size > 1) placeValue(bySender, sender, value, olderThan);
  }

  #removePredecessors(topic: Topic, key: string | undefined, successor: Sender): void {
    let isOlder = true;
    topic.staleKeys.delete(key);
    for (const [sender, { stale }] of topic.values.get(key) ?? []) {
      if (sender === successor) isOlder = false;
      if (stale === undefined) continue;
      if (isOlder && concernsSender(stale.status)) this.#remove(topic, key, sender);
      else topic.staleKeys.add(key);
    }
  }

  #insert(topic: Topic, { key, sender, payload, role }: MessageEvent): Value | undefined {
    const buffer = new Uint8Array(payload.length + (role === "snapshot" ? 0 : 16));
    const byteCount = this.#byteCount + sizeOfValue(key, buffer);
    if (this.#valueCount >= valuesMax || byteCount > bytesMax) {
      if (topic.isKept) this.#omittedCount += 1;
      return undefined;
    }
    this.#valueCount += 1;
    this.#byteCount = byteCount;
    const unset = {
      sequence: undefined,
      sentAtMs: undefined,
      hasRecorderClock: false,
      schemaId: undefined,
      schema: undefined,
      stale: undefined,
    };
    const value: Value = { buffer, length: 0, arrival: 0, ...unset };
    topic.values.set(key, (topic.values.get(key) ?? new Map<Sender, Value>()).set(sender, value));
    return value;
  }

  #remove(topic: Topic, key: string | undefined, sender: Sender): void {
    const bySender = topic.values.get(key);
    const value = bySender?.get(sender);
    if (bySender === undefined || value === undefined) return;
    bySender.delete(sender);
    if (bySender.size === 0) {
      topic.values.delete(key);
      topic.staleKeys.delete(key);
    }
    this.#valueCount -= 1;
    this.#byteCount -= sizeOfValue(key, value.buffer);
  }

  #addStatus(event: StatusEvent): void {
    const topic = this.#topics.get(event.topic);
    const value = topic?.values.get(event.key)?.get(event.sender);
    if (topic === undefined || value === undefined) return;
    topic.isKept = true;
    if (event.olderThan !== undefined) {
      this.#place(topic, event, value);
      return;
    }
    if (event.status !== "fresh") topic.staleKeys.add(event.key);
    if (event.status === "withdrawn") this.#remove(topic, event.key, event.sender);
    else value.stale = event.status === "fresh" ? undefined : event;
  }

  #addType(event: TypeEvent): void {
    const topic = this.#obtain(event.topic);
    if (topic === undefined) return;
    if (event.kept !== undefined) topic.isKept = true;
    const growth = sizeOfType(event) - sizeOfType(topic.types.get(event.sender));
    if (this.#byteCount + growth > bytesMax) return;
    this.#byteCount += growth;
    topic.types.set(event.sender, event);
  }

  #addProgram(event: ProgramEvent): void {
    this.#programs.set(event.id, event);
    if (isGone(event) && ++this.#departureCount >= departuresMax) this.#forgetDeparted();
    evictOldest(this.#programs, programsMax);
  }

  /** Forgets the programs that have gone and left no kept value, and their types. */
  #forgetDeparted(): void {
    this.#departureCount = 0;
    const departed = new Set<Sender>();
    for (const program of this.#programs.values()) if (isGone(program)) departed.add(program.id);
    if (departed.size === 0) return;
    const owners = new Set<Sender>();
    for (const { isKept, values } of this.#topics.values()) {
      for (const bySender of isKept ? values.values() : []) {
        for (const sender of bySender.keys()) owners.add(sender);
      }
    }
    for (const owner of owners) departed.delete(owner);
    for (const id of departed) if (id !== undefined) this.#programs.delete(id);
    for (const [name, topic] of this.#topics) {
      for (const sender of topic.values.get(undefined)?.keys() ?? []) {
        if (departed.has(sender)) this.#remove(topic, undefined, sender);
      }
      for (const [sender, type] of topic.types) {
        if (!departed.has(sender)) continue;
        topic.types.delete(sender);
        this.#byteCount -= sizeOfType(type);
      }
      if (topic.types.size === 0 && topic.values.size === 0) this.#topics.delete(name);
    }
  }
}

export function withoutStep(event: MonitorEvent): MonitorEvent {
  if (event.clockStepMs === undefined) return event;
  const { clockStepMs: _clockStepMs, bootRun: _bootRun, ...rest } = event;
  return rest;
}

/** Identifies one sender's kept value. */
export function keptIdOf({ topic, key, sender }: MessageEvent | StatusEvent): string {
  return JSON.stringify([topic, key, sender]);
}

export function withdrawalOf({ timeMs, topic, key, sender }: MessageEvent): StatusEvent {
  return { kind: "status", timeMs, topic, key, sender, status: "withdrawn", sinceMs: undefined };
}

export function isGone({ status }: ProgramEvent): boolean {
  return status === "closed" || status === "silent";
}

function sizeOfValue(key: string | undefined, buffer: Uint8Array): number {
  return 100 + (key?.length ?? 0) + buffer.length;
}

function sizeOfType(type: TypeEvent | undefined): number {
  if (type === undefined) return 0;
  return 200 + (type.schema?.text.length ?? 0) + (type.schema?.descriptorSet?.length ?? 0);
}

/**
 * Whether `sentAtMs` agrees with the recorder's clock, as when a server has stamped its client's message.
 * A snapshot may be from an earlier run.
 */
export function hasRecorderClock({ role, sentAtMs, timeMs, ageMs = 0 }: MessageEvent): boolean {
  if (role === "snapshot" || sentAtMs === undefined) return false;
  return Math.abs(timeMs - ageMs - sentAtMs) < stepMsMin;
}
