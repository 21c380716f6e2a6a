/**
 * The subscriber of `plexo serve --log` and `plexo record`. It writes a monitor's events, fetches what the
 * log lacks from the senders' histories, and acknowledges a stream's messages once they are on the disk.
 */

import type { MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import type { LogHooks } from "../../inspect/monitor/log-hooks.ts";
import { Monitor, type MonitorOptions } from "../../inspect/monitor/monitor.ts";
import { alignedDelayMs } from "../../io/aligned-delay.ts";
import { background, type ClockTimer, nextRealTask, systemClock } from "../../io/clock.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { ClosedError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { isGone } from "../moment.ts";
import type { EventRecorder } from "../recorder/recorder.ts";
import { EarlierRuns } from "./earlier-runs.ts";
import { Fetcher } from "./fetcher.ts";
import { Ledger } from "./ledger.ts";
import { StreamAcks } from "./stream-acks.ts";

export interface LoggerOptions extends Pick<MonitorOptions, "topics" | "parent"> {
  /** If true, a slow disk slows the senders. */
  readonly waitsForDisk: boolean;
  /** Default: all events are logged. */
  readonly accepts?: (event: MonitorEvent) => boolean;
  /** Whether a program is a client of the server that writes the log. */
  readonly isOwnClient?: (id: string) => boolean;
  /** Whether such a client sleeps. */
  readonly sleeps?: (id: string) => boolean;
  /** Gets the events of the log, fetched messages included. */
  readonly onEvent: (event: MonitorEvent) => void;
  readonly onWarning: (text: string) => void;
}

const pollMs = 500;
/** A start reads about this much of the log. */
const checkpointEvery = { lengthMs: 3_600_000, eventCount: 500_000 } as const;
/** Each checkpoint flushes the log, so new senders share one. */
const checkpointPauseMs = 10_000;

export class Logger {
  readonly monitor: Monitor;
  readonly #options: LoggerOptions;
  readonly #ledger: Ledger;
  readonly #fetcher: Fetcher;
  readonly #acks = new StreamAcks(() => this.#store());
  readonly #started = makeLatch();
  /** Undefined before the start, and after a failure. */
  #recorder: EventRecorder | undefined;
  /** Undefined unless the log has parts, which a later run continues. */
  #runs: EarlierRuns | undefined;
  /** The earlier runs are read only for a history or a stream, when the first one appears. */
  #ledgerRestored: Promise<void> | undefined;
  #hasStream = false;
  /** Defined while the recorder's queue is long. */
  #diskWait: Wait;
  /** The steps of the clock in events that were left out. */
  #omittedStepMs = 0;
  #lastWrittenMs = 0;
  #sinceCheckpoint = { startMs: Number.NEGATIVE_INFINITY, eventCount: 0, hasNewSource: false };
  #saving: Promise<void> | undefined;
  #timer: Pick<ClockTimer, "cancel"> | undefined;
  #isStopped = false;
  #closed: Promise<void> | undefined;

  /** Subscribes at once. The events wait for `start`. @throws {UsageError} as `Monitor`. */
  constructor(plexus: Plexus, options: LoggerOptions) {
    const { topics, parent, onWarning } = options;
    this.#options = options;
    this.#ledger = new Ledger({
      nowMs: () => systemClock.nowMs(),
      timeMs: () => this.monitor.nowMs,
      uptimeOf: (sender) => this.monitor.uptimeOf(sender),
      lost: (event) => this.monitor.queue.push(event),
    });
    this.monitor = new Monitor(plexus, {
      topics,
      parent,
      skipsCounters: true,
      measuresAges: true,
      startsAfter: this.#started.opened,
      log: this.#hooks(),
      onEvent: (event) => this.#add(event),
    });
    this.#fetcher = new Fetcher({
      plexus: parent ?? plexus,
      monitor: this.monitor,
      ledger: this.#ledger,
      hasRoom: () => this.#recorder?.isDiskFull === false && this.#diskWait === undefined,
      drained: () => this.monitor.queue.passed().then(() => this.#recorder?.drained()),
      warn: onWarning,
    });
  }

  /** @param recorder The caller closes it, after the logger. */
  async start(recorder: EventRecorder): Promise<void> {
    this.#recorder = recorder;
    recorder.closed.catch(() => {
      this.#recorder = undefined;
      this.#stop();
    });
    this.#runs = await EarlierRuns.find(recorder.status.path ?? "", this.#options.onWarning);
    // No event may pass before it, because the log may have fetched that message.
    if (this.#runs?.hasCheckpoint) await this.#runs.restore(this.#ledger);
    this.#started.open();
    if (this.#runs?.hasCheckpoint) await this.#restoreLedger();
  }

  /** Closes the monitor, and acknowledges what has been logged. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#fetcher.stop();
    this.#started.open();
    await this.monitor.close();
    this.#stop();
    if (this.#runs === undefined) this.#ledger.giveUpAll();
    else this.#ledger.settleDrops();
    await Promise.all([this.monitor.queue.idle(), this.#acks.flush(), this.#saving]);
    if (this.#ledgerRestored !== undefined) await this.#saveCheckpoint();
  }

  #stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#fetcher.stop();
  }

  #hooks(): LogHooks {
    const { sources } = this.#ledger;
    return {
      historyDescribed: (topic, sender, historyMs) => {
        if (this.#ledger.describe(topic, sender, historyMs))
          this.#sinceCheckpoint.hasNewSource = true;
        void this.#restoreLedger().then(() => this.#fetcher.poll());
      },
      fillsGaps: (topic, sender) =>
        !this.#isStopped && sources.obtain(topic, sender).historyMs !== undefined,
      fillsLosses: (topic) => this.#fillsLosses(topic),
      dropped: (topic, reason, count) => this.#ledger.dropped(topic, reason, count),
      skipped: (topic, sender, sequence) => {
        const { historyMs, coverage } = sources.obtain(topic, sender);
        if (historyMs !== undefined) coverage.settle(sequence, sequence);
      },
      fetchAge: (topic, sender, sequence) =>
        this.#fetcher.ageOf(sources.obtain(topic, sender), sequence),
      deferAck: (receipt) => {
        const storedAtMs = this.#acks.defer(receipt);
        if (storedAtMs !== undefined && !this.#hasStream) {
          this.#hasStream = true;
          void this.#readEarlier((runs) => this.#acks.restore(runs));
        }
        return storedAtMs;
      },
    };
  }

  #fillsLosses(topic: string | undefined): boolean {
    const { sources } = this.#ledger;
    if (this.#isStopped) return false;
    if (topic === undefined) return sources.withHistory.size > 0;
    if (!sources.hasHistory(topic)) return false;
    return [...sources.ofTopic(topic)].every(({ historyMs }) => historyMs !== undefined);
  }

  #restoreLedger(): Promise<void> {
    this.#ledgerRestored ??= this.#readEarlier(async (runs) => {
      if (!runs.hasCheckpoint) await runs.restore(this.#ledger);
    }).then(() => this.#poll());
    return this.#ledgerRestored;
  }

  /** Later events wait until `read` has ended. */
  #readEarlier(read: (runs: EarlierRuns) => Promise<void>): Promise<void> {
    const ended = this.#started.opened.then(() => this.#runs && read(this.#runs));
    // A parent may have descriptions already while the monitor is constructed.
    this.monitor?.queue.pause(ended);
    return ended;
  }

  #add(event: MonitorEvent): Wait {
    if (this.#options.accepts?.(event) === false) return this.#omit(event);
    if (event.kind === "message") return this.#addMessage(event);
    if (event.kind === "program") {
      this.#ledger.programChanged(event);
      if (isGone(event)) this.#fetcher.abort(event.id);
      else void this.#ledgerRestored?.then(() => this.#fetcher.poll());
      const sleeps = this.#options.sleeps?.(event.id) || undefined;
      if (this.#options.isOwnClient?.(event.id))
        return this.#write({ ...event, isOwnClient: true, sleeps }, true);
    } else if (event.kind === "type" && event.sender !== undefined) {
      this.#ledger.sources.obtain(event.topic, event.sender).isKept = event.kept !== undefined;
      void this.#ledgerRestored?.then(() => this.#fetcher.poll());
    } else if (event.kind === "loss" && event.isOfMonitor && event.topic !== undefined) {
      if (this.#fillsLosses(event.topic)) {
        this.#ledger.dropped(event.topic, event.reason, event.count);
        return this.#omit(event);
      }
    }
    return this.#write(event, true);
  }

  #addMessage(event: MessageEvent): Wait {
    if (event.isUnacknowledged && this.#acks.wasLoggedEarlier(event)) return this.#omit(event);
    const hasStep = (event.clockStepMs ?? this.#omittedStepMs) !== 0;
    // The recorder would soon drop the message, unknown to the ledger.
    if (this.#diskWait !== undefined && !hasStep && this.#ledger.postpone(event)) {
      this.#options.onEvent(event);
      return undefined;
    }
    // With an age, a snapshot may replace a missed message. The log misses none of its server's clients.
    const isRepeat = event.role === "snapshot" && this.#options.isOwnClient?.(event.sender ?? "");
    const admitted = this.#ledger.admit(isRepeat ? { ...event, ageMs: undefined } : event);
    if (admitted === undefined) return this.#omit(event);
    const { isFetched, sequence = -1 } = event;
    const wasShown = isFetched && this.#ledger.sources.of(event)?.postponed.has(sequence);
    return this.#write(this.#withClientTime(admitted), wasShown !== true);
  }

  /** A checkpoint repeats a kept value without its arrival, and a restored value needs its age. */
  #withClientTime(event: MessageEvent): MessageEvent {
    const { sender, sentAtMs, role, timeMs } = event;
    if (sender === undefined || sentAtMs !== undefined || role !== "message") return event;
    return this.#options.isOwnClient?.(sender) ? { ...event, sentAtMs: Math.floor(timeMs) } : event;
  }

  #omit({ clockStepMs = 0 }: MonitorEvent): undefined {
    this.#omittedStepMs += clockStepMs;
  }

  #write(given: MonitorEvent, isNews: boolean): Wait {
    const clockStepMs = this.#omittedStepMs + (given.clockStepMs ?? 0);
    const event = this.#omittedStepMs === 0 ? given : { ...given, clockStepMs };
    this.#omittedStepMs = 0;
    this.#lastWrittenMs = event.timeMs;
    this.#sinceCheckpoint.eventCount += 1;
    const wait = this.#recorder?.write(event);
    if (isNews) this.#options.onEvent(event);
    if (wait === undefined || this.#options.waitsForDisk) return wait;
    this.#diskWait ??= this.#recorder?.drained().then(() => (this.#diskWait = undefined));
    return undefined;
  }

  async #flush(): Promise<void> {
    await this.monitor.queue.passed();
    if (this.#recorder === undefined) throw new ClosedError("the log has stopped");
    await this.#recorder.flush();
  }

  /**
   * Waits while the disk is full or the log has failed. The messages stay in progress meanwhile, so the
   * stream neither repeats them nor sends more. @throws {ClosedError} (rejects) if the logger closes first.
   */
  async #store(): Promise<void> {
    for (;;) {
      await this.monitor.queue.passed();
      // The recorder reports its own failure.
      if (await this.#recorder?.store(this.#lastWrittenMs).catch(() => false)) return;
      if (this.#closed !== undefined) throw new ClosedError("the log has stopped");
      await nextRealTask(pollMs);
    }
  }

  #poll(): void {
    if (this.#isStopped) return;
    this.#timer = background.startTimer(alignedDelayMs(pollMs), () => this.#poll());
    this.#fetcher.poll();
    const { startMs, eventCount, hasNewSource } = this.#sinceCheckpoint;
    const waitMs = hasNewSource ? checkpointPauseMs : checkpointEvery.lengthMs;
    if (systemClock.nowMs() >= startMs + waitMs || eventCount >= checkpointEvery.eventCount)
      this.#saving ??= this.#saveCheckpoint().finally(() => (this.#saving = undefined));
  }

  async #saveCheckpoint(): Promise<void> {
    const path = this.#recorder?.status.path;
    if (this.#runs === undefined || path === undefined || this.#recorder?.isDiskFull) return;
    this.#sinceCheckpoint = { startMs: systemClock.nowMs(), eventCount: 0, hasNewSource: false };
    const [ledger, timeMs] = [this.#ledger.save(), this.#lastWrittenMs];
    try {
      await this.#flush();
      await this.#runs.save(ledger, path, timeMs);
    } catch (cause) {
      // The recorder reports its own failure.
      if (this.#recorder === undefined) return;
      this.#options.onWarning(`the next start will read more of the log: ${reasonOf(cause)}`);
    }
  }
}
