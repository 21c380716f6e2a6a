/** Restores the kept values that an earlier `plexo serve` and its clients have published, such as readings, from its log. */
import { hostname } from "node:os";
import { setImmediate } from "node:timers/promises";
import type { Plexus } from "plexo";
import { openRecording, type Recording, type RecordingInfo } from "plexo/record";
import type { SchemaText } from "../../../codec/schema.ts";
import { Fallback } from "../../../devices/discovery/fallback-types.ts";
import { decodeFields, encodeFields } from "../../../protocol/compact/fields.ts";
import { unknownVersion } from "../../../protocol/kept/version.ts";
import type { MessageEvent, MonitorEvent, ProgramEvent } from "../../../tools/monitor/events.ts";
import { readingTimeOf } from "../../../tools/monitor/reading-time.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";

/** Counted from the end of the log. Without a limit, a sensor that was removed would return for ever. */
const ageMsMax = 7 * 86_400_000;
/** Of a busy log, only about this many messages are read. */
const messagesMax = 250_000;

/** A value that an earlier run of this program or one of its clients has sent. */
interface LoggedValue {
  readonly topic: string;
  readonly key: string | undefined;
  readonly payload: Uint8Array;
  readonly sentAtMs: number;
  readonly schemaId?: string | undefined;
  readonly schema?: SchemaText | undefined;
}

interface Found {
  readonly message: MessageEvent;
  sentAtMs: number;
  /** True if its time is by the clock of the run that is being read. */
  isOfRun: boolean;
}

/** Opens as much of a log as `RestoredValues` reads. */
export function openEnd(path: string): Promise<Recording> {
  return openRecording(path, { span: ({ lastMs }) => ({ fromMs: lastMs - ageMsMax }) });
}

/** The values that a plexus keeps from its log, until a client replaces them. */
export class RestoredValues {
  readonly #plexus: Plexus;
  /** While the log is read: the topics and keys that clients have sent meanwhile. */
  #replaced: Set<string> | undefined;

  constructor(plexus: Plexus) {
    this.#plexus = plexus;
  }

  /** @throws {StoreError | UsageError} (rejects) if the log cannot be read, or the cache is full. */
  async restore(recording: Recording): Promise<void> {
    const plexus = this.#plexus;
    this.#replaced = new Set();
    try {
      for (const value of await readLastValues(plexus, recording)) {
        if (plexus.internals.host.isClosing()) return;
        if (!this.#replaced.has(idOf(value))) restore(plexus, value);
      }
    } finally {
      this.#replaced = undefined;
    }
  }

  /** Takes a client's message. The old value must not return when the client leaves, or withdraws the key. */
  replace(message: MessageEvent): void {
    const { cache, obtainSynapse } = this.#plexus.internals;
    const { topic, key = "" } = message;
    if (this.#replaced !== undefined) evictOldest(this.#replaced.add(idOf(message)), messagesMax);
    if (cache().isLogged(topic, key)) cache().forget(obtainSynapse(topic), key);
  }
}

async function readLastValues(
  plexus: Plexus,
  recording: Recording,
): Promise<Iterable<LoggedValue>> {
  const { info } = recording;
  const { host } = plexus.internals;
  // Durable values have a store, and a fallback ends with its adapter.
  const topics = info.topics
    .filter(({ topic, kept }) => kept?.isDurable === false && topic !== Fallback.name)
    .map(({ topic }) => topic);
  if (topics.length === 0) return [];
  const values = new LastValues(plexus.name);
  const options = { fromMs: startOf(info), topics, onBreak: () => values.endRun() };
  for await (const batch of recording.batches(options)) {
    for (const event of batch) values.add(event);
    await setImmediate();
    if (host.isClosing()) return [];
  }
  return values.since(info.lastMs - ageMsMax);
}

/** Keeps the value as stale, unless the plexus has one for its key. */
function restore(plexus: Plexus, value: LoggedValue): void {
  const { cache, obtainSynapse } = plexus.internals;
  const { topic, key = "", payload, sentAtMs, schemaId, schema } = value;
  const known = cache().topics.get(topic)?.byKey.get(key);
  const version = unknownVersion;
  if (known && decodeFields(known.fields).version !== version) return;
  const synapse = obtainSynapse(topic);
  if (schemaId !== undefined && schema !== undefined) synapse.noteServed(schemaId, schema);
  const fields = encodeFields({ key: value.key, sentAtMs, version, isStored: true, schemaId });
  cache().keepLogged(synapse, key, { payload, fields }, Math.max(0, Date.now() - sentAtMs));
}

function startOf({ firstMs, lastMs, messageCount }: RecordingInfo): number {
  if (messageCount <= messagesMax) return lastMs - ageMsMax;
  return lastMs - (Math.min(ageMsMax, lastMs - firstMs) * messagesMax) / messageCount;
}

/** The last value of each key, if a program of one name on this host or one of its clients has sent it. */
class LastValues {
  readonly #name: string;
  /** The ids of those programs in the run that is being read. */
  readonly #running = new Set<string | undefined>();
  readonly #ids = new Set<string | undefined>();
  /** By topic and key. */
  readonly #found = new Map<string, Found>();

  constructor(name: string) {
    this.#name = name;
  }

  add(event: MonitorEvent): void {
    if (event.clockStepMs !== undefined) this.#addStep(event.clockStepMs);
    if (event.kind === "message" && !event.isFetched) this.#addMessage(event);
    else if (event.kind === "program" && this.#isOwn(event)) {
      this.#ids.add(event.id);
      this.#running.add(event.id);
    } else if (event.kind === "status" && event.status === "withdrawn") {
      const isLast = this.#found.get(idOf(event))?.message.sender === event.sender;
      if (isLast && this.#running.has(event.sender)) this.#found.delete(idOf(event));
    }
  }

  /** At a break, the reader of a log withdraws values that their sender has never withdrawn. */
  endRun(): void {
    this.#running.clear();
    for (const each of this.#found.values()) each.isOfRun = false;
  }

  *since(fromMs: number): Generator<LoggedValue> {
    for (const { message, sentAtMs } of this.#found.values()) {
      if (sentAtMs >= fromMs && this.#ids.has(message.sender))
        yield { ...message, sentAtMs: Math.round(sentAtMs) };
    }
  }

  /** The recording has corrected a boot clock. Another step ahead may be a wake, so it only undoes a step back. */
  #addStep(stepMs: number): void {
    for (const each of this.#found.values()) {
      if (each.isOfRun)
        each.sentAtMs = Math.min(each.sentAtMs + stepMs, readingTimeOf(each.message));
    }
  }

  #isOwn({ name, host, isOwnClient }: ProgramEvent): boolean {
    return isOwnClient === true || (name === this.#name && host === hostname());
  }

  #addMessage(event: MessageEvent): void {
    const isOfRun = event.role === "message";
    // A snapshot without a time repeats a message, or is one that the broker still retains.
    const sentAtMs = isOfRun ? readingTimeOf(event) : event.sentAtMs;
    if (sentAtMs === undefined || event.olderThan !== undefined) return;
    // The payload is a view, which would keep its whole chunk in memory.
    const message = { ...event, payload: new Uint8Array(event.payload) };
    this.#found.set(idOf(event), { message, sentAtMs, isOfRun });
  }
}

function idOf({ topic, key = "" }: Pick<MessageEvent, "topic" | "key">): string {
  return `${topic} ${key}`;
}
