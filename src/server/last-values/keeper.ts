/** Follows the observer's events, and passes the last values and the removals from one run to the next. */
import { type Plexus, StoreError } from "plexo";
import type { Monitor } from "plexo/monitor";
import type { EventRecorder } from "plexo/record";
import { Fallback, FallbackLease } from "../../devices/discovery/fallback-types.ts";
import { stepMsMin } from "../../inspect/monitor/event-queue.ts";
import type { MessageEvent, MonitorEvent, TypeEvent } from "../../inspect/monitor/events.ts";
import { clockSetMs, machineUptimeMs } from "../../io/boot-time.ts";
import { wasBehind } from "../../record/file/boot-clock.ts";
import { parsePartPath } from "../../record/file/part-names.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { keptByBridge } from "../kept-limits.ts";
import { readSaved, savedPathOf, writeSaved } from "./file.ts";
import { readEnd, readSince } from "./read-log.ts";
import { entryOf, eventsOf, isPublished, publish } from "./restore.ts";
import { Saver } from "./saver.ts";
import { LastValueTable, measuredTimeOf } from "./table.ts";
import { idOf, isRemovedBy, LastValues, type Removal } from "./view.ts";

/** A start after a crash reads about this many events of the log. */
const unsavedCountMax = 100_000;

interface Log {
  readonly path: string;
  readonly recorder: EventRecorder;
}

interface Observer {
  readonly monitor: Monitor;
  subscribe(onEvent: (event: MonitorEvent) => void): void;
  /** Passes an event to the subscribers, but not to the log. */
  show(event: MonitorEvent): void;
}

export class LastValueKeeper {
  readonly #saver = new Saver(() => this.#write());
  readonly #view = new LastValues(() => this.#saver.save());
  readonly #catalog: Catalog;
  readonly #plexus: Plexus;
  readonly #log: Log | undefined;
  readonly #warn: (text: string) => void;
  readonly #table: LastValueTable;
  /** Their times are by the clock of another run. */
  readonly #earlierRemovals = new WeakSet<Removal>();
  readonly #startMs = Date.now();
  readonly #uptimeMs = machineUptimeMs();
  #previousEndMs = 0;
  #lastEventMs = 0;
  #unsavedCount = 0;
  #savedPartPath: string | undefined;
  #hasStepped = false;
  #isFailing = false;
  #isClosed = false;

  /** Without a log, it restores nothing, and removals last for this run. */
  constructor(catalog: Catalog, log: Log | undefined, warn: (text: string) => void) {
    this.#catalog = catalog;
    this.#plexus = catalog.plexus;
    this.#log = log;
    this.#warn = warn;
    this.#table = new LastValueTable(catalog.plexus.name);
    catalog.lastValues = this.#view;
  }

  /** Call it before the first event is logged. It reports its failures. */
  async restore(): Promise<void> {
    if (this.#log === undefined) return;
    const fail = (cause: unknown): void =>
      this.#warn(`some last values of the log are not restored: ${reasonOf(cause)}`);
    await this.#read(this.#log).catch(fail);
    this.#table.endRun();
    this.#reportEvicted("this start");
    callSafely(() => this.#restoreValues(), fail);
    await this.#saver.save().catch(() => {});
  }

  /** Call it after the console has subscribed, and before the observer starts. */
  follow(observer: Observer, isOwnClient: (id: string | undefined) => boolean): void {
    const { nowMs: timeMs, id: consoleId } = observer.monitor;
    for (const [topic, entries] of this.#view.restored) {
      const unknown = { sender: undefined, schema: undefined, answerTopic: undefined };
      observer.show({
        kind: "type",
        timeMs,
        topic,
        kept: this.#table.types.get(topic),
        ...unknown,
      });
      for (const entry of entries.values())
        for (const event of eventsOf(topic, entry, timeMs)) observer.show(event);
      this.#awaitSnapshots(topic, observer);
    }
    for (const id of [consoleId, this.#plexus.internals.host.origin.text])
      this.#table.describeSender(id, { isOwn: true });
    this.#table.isLive = true;
    observer.subscribe((event) => {
      if (event.clockStepMs !== undefined) this.#noteStep(event.timeMs, event.clockStepMs);
      if (this.#log !== undefined || event.kind === "type") this.#record(event);
      if (event.kind === "type") this.#noteType(event, observer);
      else if (event.kind === "message")
        this.#noteMessage(event, event.sender === consoleId || isOwnClient(event.sender));
      else if (event.kind === "program" && isOwnClient(event.id))
        this.#table.describeSender(event.id, { isOwn: true });
    });
  }

  /** Call it after the last event. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#saver.save().catch(() => {});
  }

  async #read({ path: logPath, recorder }: Log): Promise<void> {
    // The log is new, so a file beside it belongs to a deleted log.
    if (parsePartPath(recorder.status.path ?? "")?.number === 1) return;
    const path = savedPathOf(logPath);
    const saved = await readSaved(path).catch((cause: unknown) =>
      this.#warn(
        `${path} is ignored, so stale values may be missing or return: ${reasonOf(cause)}`,
      ),
    );
    if (!saved) {
      this.#previousEndMs = await readEnd(logPath, this.#table);
      return;
    }
    for (const [topic, kept] of saved.types) this.#table.types.set(topic, kept);
    for (const value of saved.values) this.#table.set(value);
    for (const removal of saved.removals) {
      this.#view.removals.set(idOf(removal), removal);
      this.#earlierRemovals.add(removal);
    }
    this.#previousEndMs = await readSince(saved, logPath, this.#table, (event) =>
      this.#noteLogged(event),
    );
  }

  /** The file lacks the return of a removed key if it could not be written, or if plexo 0.7 has run since. */
  #noteLogged(event: MessageEvent): void {
    if (this.#view.removals.size === 0 || event.isFetched) return;
    const key = this.#table.keyOf(event);
    const removal = key === undefined ? undefined : this.#view.removalOf(event.topic, key);
    if (removal === undefined || isRemovedBy(removal, event)) return;
    if ((measuredTimeOf(event) ?? 0) > removal.timeMs) this.#view.removals.delete(idOf(removal));
  }

  #restoreValues(): void {
    for (const value of this.#table.values()) {
      const { topic, key = "", sender, schemaId, schema } = value;
      // A fallback ends with its adapter, and a lease with its controller.
      if (topic === Fallback.name || this.#view.isRemoved(topic, key)) continue;
      const isReading = this.#table.types.get(topic)?.isDurable === false;
      if (isReading && isPublished(value, this.#previousEndMs || this.#startMs))
        publish(this.#plexus, value);
      else if (topic !== FallbackLease.name && this.#catalog.serves(topic)) {
        obtain(this.#view.restored, topic, () => new Map()).set(key, entryOf(value));
        this.#view.senderNames.set(sender, value.senderName);
        // A declared type compares its schema with that of the value.
        if (schemaId !== undefined && this.#catalog.declarations.has(topic))
          this.#plexus.internals.control.obtain().schemas.add(schemaId, schema);
      }
    }
  }

  #record(event: MonitorEvent): void {
    this.#table.add(event);
    const isNewSecond = Math.floor(event.timeMs / 1_000) !== Math.floor(this.#lastEventMs / 1_000);
    this.#lastEventMs = event.timeMs;
    this.#unsavedCount += 1;
    // The log deletes its old parts, and lacks the age of a snapshot.
    const isDue =
      this.#unsavedCount >= unsavedCountMax ||
      (isNewSecond && this.#log?.recorder.status.path !== this.#savedPartPath) ||
      (event.kind === "message" && event.role === "snapshot" && !event.isStored);
    if (isDue) this.#saver.saveSoon(this.#table.byteCount);
  }

  #noteStep(timeMs: number, stepMs: number): void {
    const isSet = !this.#hasStepped && stepMs > 0 && Math.abs(clockSetMs() - stepMs) < stepMsMin;
    this.#hasStepped = true;
    const step = {
      isSet,
      startMs: this.#startMs,
      uptimeMs: this.#uptimeMs,
      partCount: 0,
      timeMs,
      stepMs,
    };
    if (wasBehind(step, this.#previousEndMs) !== "no") this.#table.allowStepAhead(stepMs);
    for (const removal of this.#view.removals.values())
      if (!this.#earlierRemovals.has(removal))
        removal.timeMs = Math.min(removal.timeMs + stepMs, timeMs);
    void this.#saver.save();
  }

  #noteMessage(event: MessageEvent, isOwn: boolean): void {
    const { topic, role } = event;
    const key = this.#table.keyOf(event);
    if (key === undefined) return;
    const { cache, obtainSynapse } = this.#plexus.internals;
    // The old value must not return when the client leaves, or withdraws the key.
    if (isOwn && cache().isLogged(topic, key)) cache().forget(obtainSynapse(topic), key);
    if (event.isFetched) return;
    this.#view.dropRestored(topic, key);
    const removal = this.#view.removalOf(topic, key);
    if (removal === undefined || isRemovedBy(removal, event)) return;
    // The clock may have been set back since an earlier run.
    const isEarlier = role === "message" && this.#earlierRemovals.has(removal);
    const removedMs = Math.min(removal.timeMs, isEarlier ? this.#startMs : Infinity);
    if ((measuredTimeOf(event) ?? 0) > removedMs) this.#view.endRemoval(topic, key);
  }

  #noteType({ topic, sender, kept }: TypeEvent, observer: Observer): void {
    if (this.#log === undefined || sender === undefined || kept === undefined) return;
    const type = kept.isDurable ? observer.monitor.network.typeAmong(topic, [sender]) : undefined;
    if (type?.senders.some(({ isRaw }) => !isRaw)) {
      this.#table.describeSender(sender, { isOfProgram: true });
      this.#saver.saveSoon(this.#table.byteCount);
    }
  }

  #awaitSnapshots(topic: string, observer: Observer): void {
    const keysBySender = new Map<string, string[]>();
    for (const [key, { sender }] of this.#view.restored.get(topic) ?? [])
      if (sender !== undefined) obtain(keysBySender, sender, () => []).push(key);
    for (const [sender, keys] of keysBySender) {
      const onEnd = (): void => this.#dropWithdrawn(topic, sender, keys, observer);
      observer.monitor.afterSnapshot(topic, sender, onEnd);
    }
  }

  /** A value that its sender's snapshot has not replaced was withdrawn while the server was down. */
  #dropWithdrawn(topic: string, sender: string, keys: readonly string[], observer: Observer): void {
    if (this.#isClosed) return;
    for (const key of keys) {
      if (!this.#view.restored.get(topic)?.has(key)) continue;
      this.#view.dropRestored(topic, key);
      this.#table.delete(idOf({ topic, key }));
      const place = { timeMs: this.#lastEventMs, topic, key: key || undefined, sender };
      observer.show({ kind: "status", ...place, status: "withdrawn", sinceMs: undefined });
      this.#saver.saveSoon(this.#table.byteCount);
    }
  }

  #reportEvicted(start: string): void {
    const { evictedCount, isLimitedByHeap } = this.#table;
    if (evictedCount === 0) return;
    this.#table.evictedCount = 0;
    const remedy = isLimitedByHeap ? "; raise --max-old-space-size in NODE_OPTIONS" : "";
    this.#warn(
      `there are too many last values, so ${start} loses the oldest ${evictedCount}${remedy}`,
    );
  }

  /** @throws {StoreError} (rejects) */
  async #write(): Promise<void> {
    const [table, { removals }] = [this.#table, this.#view];
    evictOldest(removals, keptByBridge.keysMax);
    if (this.#log === undefined) return;
    this.#reportEvicted("a restart");
    this.#unsavedCount = 0;
    this.#savedPartPath = this.#log.recorder.status.path;
    const path = savedPathOf(this.#log.path);
    const values = table.values().filter((value) => !removals.has(idOf(value)));
    try {
      await writeSaved(path, {
        partNumber: parsePartPath(this.#savedPartPath ?? "")?.number ?? 0,
        timeMs: this.#lastEventMs,
        types: [...table.types].flatMap(([topic, kept]) => (kept ? [[topic, kept] as const] : [])),
        values,
        removals: [...removals.values()],
      });
      this.#isFailing = false;
    } catch (cause) {
      const text = `the last values cannot be saved in ${path}: ${reasonOf(cause)}`;
      if (!this.#isFailing) this.#warn(text);
      this.#isFailing = true;
      throw new StoreError(text, { cause });
    }
  }
}
