/**
 * The log that the console's own process writes. It is read only while a page is open. From time to time it
 * takes over from the live history, which would otherwise be thinned, and lack messages that the log has.
 */

import { type MonitorEvent, readingTimeOf } from "plexo/monitor";
import type { Eras } from "./eras.ts";
import { reasonOf } from "./history/decoding.ts";
import { type LogOptions, RecordingLoader } from "./recording-loader.ts";
import { seamOf } from "./seam.ts";

export interface OwnLogOptions extends Pick<LogOptions, "reopen" | "names"> {
  /** Why the log loses events now. */
  readonly problem: () => string | undefined;
  /** How often the log takes over. Default: 6 hours. */
  readonly renewMs?: number | undefined;
}

const idleMs = 15 * 60_000;
const retryMs = 60_000;
/** The least time between two takeovers for late readings, since an open page then reads the log again. */
const refillMs = 30_000;
/** The live history copes with a shorter delay. */
const lateMsMin = 2_000;
const checkMs = 2_000;
/** A larger change between the two clocks is a step. */
const stepMsMin = 2_000;

export class OwnLog {
  /** Undefined while no page needs it, and if the log has nothing before the live history. */
  loader: RecordingLoader | undefined;
  /** Why the log cannot be read. */
  problem: string | undefined;
  readonly #options: OwnLogOptions;
  readonly #live: Eras;
  readonly #clock: () => number;
  readonly #bytesMax: number;
  readonly #timer: NodeJS.Timeout;
  readonly #stop = new AbortController();
  #seamMs: number;
  /** False while the seam is at the start of the process, or at a step of the clock. */
  #isSeamRecorded = false;
  /** The events' clock minus the monotonic one, when the seam was chosen. */
  #offsetMs: number;
  #opening: Promise<void> | undefined;
  /** True once the live history may have messages that the log lacks. It then stays. */
  #hasGap = false;
  #userCount = 0;
  #usedMs = 0;
  #retryAtMs = Number.POSITIVE_INFINITY;
  #renewedMs = performance.now();
  /** When the first and the last late reading since the last takeover arrived. */
  #late: { readonly firstMs: number; lastMs: number } | undefined;
  #refilledMs = Number.NEGATIVE_INFINITY;

  constructor(options: OwnLogOptions, live: Eras, clock: () => number, bytesMax: number) {
    const { renewMs = 6 * 3_600_000 } = options;
    this.#options = options;
    this.#live = live;
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.#seamMs = clock();
    this.#offsetMs = this.#seamMs - performance.now();
    this.#timer = setInterval(() => this.#check(renewMs), Math.min(checkMs, renewMs)).unref();
  }

  /** Call it with each event that the log has got. */
  observe(event: MonitorEvent): void {
    if (event.kind !== "message") return;
    if (!event.isFetched && event.timeMs - readingTimeOf(event) < lateMsMin) return;
    const nowMs = performance.now();
    this.#late ??= { firstMs: nowMs, lastMs: nowMs };
    this.#late.lastMs = nowMs;
  }

  /** Opens the log if necessary, and changes no history until `work` has ended. */
  async use<T>(work: () => Promise<T>): Promise<T> {
    this.#userCount += 1;
    try {
      await (this.#opening ??= this.#open());
      return await work();
    } finally {
      this.#userCount -= 1;
      this.#usedMs = performance.now();
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#stop.abort();
    await this.#opening;
    await this.#unload();
  }

  async #open(): Promise<void> {
    const live = this.#live;
    try {
      // A recording holds no file open between reads, so it needs no closing.
      const recording = await this.#options.reopen(this.#stop.signal);
      const seam = seamOf(() => live.all[0] ?? live.current, this.#seamMs);
      const { firstMs, messageCount } = recording.info;
      if (messageCount === 0 || firstMs >= seam.timeMs) return;
      const options = { ...this.#options, recording, span: {} };
      const isRecorded = this.#isSeamRecorded;
      this.loader = new RecordingLoader(options, this.#bytesMax, { ...seam, isRecorded });
    } catch (error) {
      this.problem = `It cannot be read: ${reasonOf(error)}.`;
      this.#retryAtMs = performance.now() + retryMs;
    }
  }

  #check(renewMs: number): void {
    this.#hasGap ||= this.#options.problem() !== undefined;
    if (this.#userCount > 0) return;
    const nowMs = performance.now();
    const hasStepped = Math.abs(this.#clock() - nowMs - this.#offsetMs) > stepMsMin;
    if (!this.#hasGap && (hasStepped || nowMs >= this.#renewedMs + renewMs))
      this.#renew(hasStepped);
    else if (nowMs > Math.min(this.#usedMs + idleMs, this.#retryAtMs)) void this.#unload();
    else if (!this.#hasGap) this.#refill(nowMs);
  }

  /** Only the log has the readings that it has fetched, so it takes over once it has caught up. */
  #refill(nowMs: number): void {
    const late = this.#late;
    if (late === undefined || nowMs < this.#refilledMs + refillMs) return;
    if (nowMs < Math.min(late.lastMs + checkMs, late.firstMs + refillMs)) return;
    this.#late = undefined;
    this.#refilledMs = nowMs;
    void this.#unload();
    this.#seamMs = this.#clock();
    this.#isSeamRecorded = true;
    this.#live.renew(this.#seamMs);
    this.#live.dropEarlier();
  }

  /**
   * The last period normally stays live, so the log has long been flushed up to the seam.
   * @param hasStepped A machine without a clock battery starts in the past, where the seam hides the log.
   */
  #renew(hasStepped: boolean): void {
    const [live, timeMs] = [this.#live, this.#clock()];
    void this.#unload();
    this.#renewedMs = performance.now();
    this.#offsetMs = timeMs - this.#renewedMs;
    const seamMs = hasStepped ? timeMs : live.all.length > 1 ? live.current.firstMs : undefined;
    if (seamMs !== undefined) [this.#seamMs, this.#isSeamRecorded] = [seamMs, !hasStepped];
    live.renew(timeMs);
    if (hasStepped) live.dropEarlier();
  }

  async #unload(): Promise<void> {
    const { loader } = this;
    this.loader = this.problem = this.#opening = undefined;
    this.#retryAtMs = Number.POSITIVE_INFINITY;
    await loader?.close();
  }
}
