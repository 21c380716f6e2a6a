/**
 * The jobs that one consumer of a service has pulled. The queue starts a job when a handler has a free
 * slot, and decides how many jobs to pull ahead: only as many as it can start soon. Other workers of
 * the service then get the rest.
 */
import { systemClock } from "../../../io/clock.ts";

/** The jobs that are pulled ahead should start within this time. It hides the round trip of a pull. */
const aheadMs = 10;
/** After a longer job, none is pulled ahead, because all slots may stay busy for that long. */
const quickMsMax = 100;
/** The weight of the last job in the mean duration. One delayed job should not shrink the pulls. */
const lastJobWeight = 1 / 8;

/** A job whose handlers have not all finished at once. */
export interface RunningJob {
  /** How many jobs its handlers can run at once; undefined if none has told. */
  readonly concurrency: number | undefined;
  /** Resolves when its slot is free. */
  readonly ended: Promise<unknown>;
}

export interface JobQueueOwner<Job> {
  /** @returns Undefined if the job has already ended. */
  start(job: Job): RunningJob | undefined;
  /** The queue has more room. */
  roomGrew(): void;
}

interface Waiting<Job> {
  readonly job: Job;
  readonly sinceMs: number;
}

export class JobQueue<Job> {
  readonly #owner: JobQueueOwner<Job>;
  readonly #countMax: number;
  #waiting: Waiting<Job>[] = [];
  /** The concurrency of the handlers, as the last job has shown it. */
  #slotCount = 1;
  #runningCount = 0;
  /** How many jobs may wait. It grows by one with each quick job, and a slow one takes it back. */
  #aheadCount = 0;
  /** The moving average of the durations of quick jobs. */
  #meanMs: number | undefined;
  #isPaused = false;
  /** Ends the wait of `started`. */
  #started: (() => void) | undefined;

  /** @param countMax How many unfinished jobs the whole service may have. */
  constructor(countMax: number, owner: JobQueueOwner<Job>) {
    this.#countMax = countMax;
    this.#owner = owner;
  }

  /** How many more jobs it can take. */
  get room(): number {
    const count = Math.min(this.#countMax, this.#slotCount + this.#aheadCount);
    return count - this.#runningCount - this.#waiting.length;
  }

  /** How many jobs are worth a request, without leaving a slot idle. */
  get batchSize(): number {
    return Math.max(1, this.#aheadCount >> 1);
  }

  get waiting(): readonly Job[] {
    return this.#waiting.map(({ job }) => job);
  }

  /** When the oldest waiting job arrived; undefined if none waits. */
  get waitingSinceMs(): number | undefined {
    return this.#waiting[0]?.sinceMs;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  add(job: Job): void {
    this.#waiting.push({ job, sinceMs: systemClock.nowMs() });
    this.#startJobs();
  }

  /** Removes waiting jobs, oldest first, and pulls no more ahead until quick jobs justify it. */
  takeWaiting(isTaken: (job: Job) => boolean = () => true): readonly Job[] {
    const jobs = this.waiting.filter(isTaken);
    this.#waiting = this.#waiting.filter(({ job }) => !isTaken(job));
    this.#aheadCount = 0;
    this.#checkStarted();
    return jobs;
  }

  /** Starts no further job. */
  pause(): void {
    this.#isPaused = true;
    this.#checkStarted();
  }

  /** Resolves when no job waits, or the queue is paused. Call it once, after the last `add`. */
  started(): Promise<void> {
    return new Promise((resolve) => {
      this.#started = resolve;
      this.#checkStarted();
    });
  }

  #checkStarted(): void {
    if (this.#isPaused || this.#waiting.length === 0) this.#started?.();
  }

  #startJobs(): void {
    while (!this.#isPaused && this.#runningCount < this.#slotCount) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      const startedMs = systemClock.nowMs();
      const running = this.#owner.start(next.job);
      if (running === undefined) this.#measure(startedMs);
      else this.#follow(running, startedMs);
    }
  }

  #follow({ concurrency, ended }: RunningJob, startedMs: number): void {
    this.#slotCount = concurrency ?? this.#slotCount;
    this.#runningCount += 1;
    void ended.then(() => {
      this.#runningCount -= 1;
      this.#measure(startedMs);
      this.#continue();
    });
  }

  #continue(): void {
    this.#startJobs();
    this.#checkStarted();
    this.#owner.roomGrew();
  }

  #measure(startedMs: number): void {
    const durationMs = systemClock.nowMs() - startedMs;
    if (durationMs > quickMsMax) {
      this.#aheadCount = 0;
      return;
    }
    this.#meanMs ??= durationMs;
    this.#meanMs += lastJobWeight * (durationMs - this.#meanMs);
    const startable = (this.#slotCount * aheadMs) / this.#meanMs;
    // One worker leaves at least half of the service's limit to the others.
    this.#aheadCount = Math.floor(Math.min(this.#aheadCount + 1, startable, this.#countMax / 2));
  }
}
