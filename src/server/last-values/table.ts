/** The last value of each key, from the events of a monitor or a log. */
import { Buffer } from "node:buffer";
import { hostname } from "node:os";
import { getHeapStatistics } from "node:v8";
import type { SchemaText } from "../../codec/schema.ts";
import { keyInField } from "../../core/neuron.ts";
import type {
  MessageEvent,
  MonitorEvent,
  ProgramEvent,
  TypeEvent,
} from "../../inspect/monitor/events.ts";
import { readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import type { KeptDescription } from "../../plexus/network/description.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { sharedDecoderOf } from "../catalog/shared-decoding.ts";
import { keptByBridge } from "../kept-limits.ts";
import { idOf } from "./view.ts";

export interface LastValue {
  readonly topic: string;
  readonly key: string | undefined;
  readonly payload: Uint8Array;
  readonly schemaId: string | undefined;
  readonly schema: SchemaText | undefined;
  sentAtMs: number;
  /** Present if its time is by the clock of the current run: that time before any step back. */
  readMs: number | undefined;
  sender: string | undefined;
  senderName?: string | undefined;
  /** True if the current run has seen its sender hold it. */
  isHeld: boolean;
  /** True if the server or one of its clients has published it. */
  isOwn?: boolean | undefined;
  /** True for a durable value that belongs to a program, and not to the site. */
  isOfProgram?: boolean | undefined;
}

type Sender = Pick<LastValue, "senderName" | "isOwn" | "isOfProgram">;

const { keysMax } = keptByBridge;
/** The console and the gateway decode restored values into the heap. */
const bytesMax = Math.min(keptByBridge.bytesMax, getHeapStatistics().heap_size_limit / 3);
const topicsMax = 10_000;
/** The limits for messages whose type may turn out to be kept. */
const early = { countMax: 1_024, payloadBytesMax: 65_536 };

export class LastValueTable {
  /** By topic. Undefined if its senders keep nothing. */
  readonly types: Map<string, KeptDescription | undefined> = new Map();
  byteCount = 0;
  evictedCount = 0;
  /** False while a log is read, whose snapshots may only repeat old messages. */
  isLive = false;
  #hasExceededBytes = false;
  readonly #serverName: string;
  /** By `idOf`, in the order of their last updates. */
  readonly #values = new Map<string, LastValue>();
  readonly #senders = new Map<string | undefined, Sender>();
  /** By topic, the last message that has preceded the description. */
  readonly #early = new Map<string, MessageEvent>();

  constructor(serverName: string) {
    this.#serverName = serverName;
  }

  /** True if a larger heap would hold more values. */
  get isLimitedByHeap(): boolean {
    return bytesMax < keptByBridge.bytesMax && this.#hasExceededBytes;
  }

  /** Without the site's settings, which have a store. */
  values(): LastValue[] {
    return [...this.#values.values()]
      .map((value) => Object.assign(value, this.#senders.get(value.sender)))
      .filter(({ topic, isOfProgram }) => isOfProgram || !this.types.get(topic)?.isDurable);
  }

  add(event: MonitorEvent): void {
    if (event.clockStepMs !== undefined) this.#addStep(event.clockStepMs);
    if (event.kind === "message") this.#addMessage(event);
    else if (event.kind === "type") this.#addType(event);
    else if (event.kind === "program") this.#addProgram(event);
    else if (event.kind === "status" && event.status === "withdrawn") {
      const value = this.#values.get(idOf(event));
      if (value?.isHeld && value.sender === event.sender) this.delete(idOf(event));
      this.#early.delete(event.topic);
    }
  }

  set(value: LastValue): void {
    const id = idOf(value);
    this.delete(id);
    this.#values.set(id, value);
    this.byteCount += id.length + value.payload.length;
    this.#hasExceededBytes ||= this.byteCount > bytesMax;
    while (this.#values.size > keysMax || this.byteCount > bytesMax) {
      evictOldest(this.#values, Math.max(0, this.#values.size - 1), (oldest) => {
        this.delete(oldest);
        this.evictedCount += 1;
      });
    }
  }

  delete(id: string): void {
    const value = this.#values.get(id);
    if (value === undefined) return;
    this.#values.delete(id);
    this.byteCount -= id.length + value.payload.length;
  }

  describeSender(id: string | undefined, facts: Sender): void {
    evictOldest(this.#senders.set(id, { ...this.#senders.get(id), ...facts }), keysMax);
  }

  /** At a break, the reader of a log withdraws values that their sender has never withdrawn. */
  endRun(): void {
    this.#early.clear();
    for (const value of this.#values.values()) {
      value.isHeld = false;
      value.readMs = undefined;
    }
  }

  /** Call it before adding the step that corrects a boot clock. A recording has corrected its times itself. */
  allowStepAhead(stepMs: number): void {
    for (const value of this.#values.values())
      if (value.readMs !== undefined) value.readMs += stepMs;
  }

  /** "" for a type without keys. Undefined if a message lacks its key, and its payload has none either. */
  keyOf({ topic, key, payload }: MessageEvent): string | undefined {
    if (key !== undefined) return key;
    const kept = this.types.get(topic);
    if (!kept?.hasKeys) return "";
    if (kept.keyField === undefined) return undefined;
    try {
      return keyInField(sharedDecoderOf(topic)?.toValue(payload), kept.keyField, topic);
    } catch {
      // The replica reports it.
      return undefined;
    }
  }

  /** A step ahead may be a wake, so it only undoes a step back. */
  #addStep(stepMs: number): void {
    for (const value of this.#values.values())
      if (value.readMs !== undefined)
        value.sentAtMs = Math.min(value.sentAtMs + stepMs, value.readMs);
  }

  #addProgram({ id, name, host, isOwnClient }: ProgramEvent): void {
    const isOwn = isOwnClient === true || (name === this.#serverName && host === hostname());
    this.describeSender(id, { senderName: name, ...(isOwn && { isOwn }) });
  }

  #addType({ topic, sender, kept }: TypeEvent): void {
    const known = this.types.get(topic);
    if (sender === undefined && (known !== undefined || kept === undefined)) return;
    const keyField = kept?.keyField ?? known?.keyField;
    evictOldest(this.types.set(topic, kept ? { ...kept, keyField } : known), topicsMax);
    const message = this.#early.get(topic);
    this.#early.delete(topic);
    if (message !== undefined) this.#addMessage(message);
  }

  #addMessage(event: MessageEvent): void {
    const { topic, role, payload } = event;
    if (event.isFetched || event.olderThan !== undefined) return;
    if (role === "request" || role === "reply") return;
    if (event.key !== undefined || role === "snapshot" || this.types.get(topic))
      this.#addValue(event);
    else if (!this.types.has(topic) && payload.length <= early.payloadBytesMax) {
      this.#early.set(topic, { ...event, payload: new Uint8Array(payload) });
      evictOldest(this.#early, early.countMax);
    }
  }

  #addValue(event: MessageEvent): void {
    const { topic, sender, schemaId, schema } = event;
    const found = this.keyOf(event);
    if (found === undefined) return;
    const key = event.key ?? (found || undefined);
    const readMs = measuredTimeOf(event);
    if (readMs === undefined && this.#confirms(event, key)) return;
    // A value of unknown age gets its time of arrival, unless the next run would publish that guess.
    const mayGuess = this.isLive && readMs === undefined && !this.#senders.get(sender)?.isOwn;
    const sentAtMs = readMs ?? event.sentAtMs ?? (mayGuess ? event.timeMs : undefined);
    // A broker delivers its stored values again.
    if (sentAtMs === undefined || event.isStored) return;
    // The payload is a view, which would keep its whole chunk in memory.
    const payload = new Uint8Array(event.payload);
    this.set({ topic, key, payload, schemaId, schema, sentAtMs, readMs, sender, isHeld: true });
  }

  /** Whether a snapshot repeats the known value, which then keeps its time. */
  #confirms({ topic, payload, sender, isStored }: MessageEvent, key: string | undefined): boolean {
    const known = this.#values.get(idOf({ topic, key }));
    if (known === undefined || Buffer.compare(known.payload, payload) !== 0) return false;
    if (isStored && known.isHeld) return true;
    known.sender = sender;
    known.isHeld = true;
    return true;
  }
}

/** When a value was sent, by the observer's clock. Undefined for a snapshot of unknown age. */
export function measuredTimeOf(event: MessageEvent): number | undefined {
  if (event.role !== "snapshot") return readingTimeOf(event);
  return event.ageMs === undefined ? undefined : event.timeMs - event.ageMs;
}
