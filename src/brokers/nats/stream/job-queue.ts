/**
 * The slots of one consumer of a service. The worker pulls only for free slots, so a job usually starts
 * when it arrives. It waits if a retried dead letter has taken its slot, or if the slots have become fewer.
 */
import { type Latch, makeLatch } from "../../../util/waiting/latch.ts";

/** A job that has been passed to its subscribers. */
export interface StartedJob {
  /** How many such jobs can run at once; undefined if that is unknown. */
  readonly concurrency: number | undefined;
  /** Resolves when its slot is free; undefined if it already is. */
  readonly ended: Promise<unknown> | undefined;
}

export interface JobQueueOwner<Job> {
  /** @returns Undefined if no subscriber gets the job. */
  start(job: Job): StartedJob | undefined;
  /** The queue has more room. */
  roomGrew(): void;
}

export class JobQueue<Job> {
  readonly #owner: JobQueueOwner<Job>;
  readonly #countMax: number;
  #waiting: Job[] = [];
  /** The concurrency of the handlers, as the last job has shown it. */
  #slotCount = 1;
  #runningCount = 0;
  #vacancy: Latch | undefined;

  /** @param countMax How many jobs the worker may hold, whatever its concurrency. */
  constructor(countMax: number, owner: JobQueueOwner<Job>) {
    this.#countMax = countMax;
    this.#owner = owner;
  }

  /** How many more jobs it can start now. */
  get room(): number {
    return this.#slotCount - this.#runningCount - this.#waiting.length;
  }

  get slotCount(): number {
    return this.#slotCount;
  }

  get waiting(): readonly Job[] {
    return this.#waiting;
  }

  add(job: Job): void {
    this.#waiting.push(job);
    this.#startJobs();
  }

  /** Removes waiting jobs, oldest first. */
  takeWaiting(isTaken: (job: Job) => boolean = () => true): readonly Job[] {
    const jobs = this.#waiting.filter(isTaken);
    this.#waiting = this.#waiting.filter((job) => !isTaken(job));
    return jobs;
  }

  /** Resolves when a slot is free. */
  vacancy(): Promise<void> {
    if (this.room > 0) return Promise.resolve();
    this.#vacancy ??= makeLatch();
    return this.#vacancy.opened;
  }

  #startJobs(): void {
    while (this.#runningCount < this.#slotCount) {
      const job = this.#waiting.shift();
      if (job === undefined) {
        this.#vacancy?.open();
        this.#vacancy = undefined;
        return;
      }
      const started = this.#owner.start(job);
      if (started !== undefined) this.#follow(started);
    }
  }

  #follow({ concurrency = this.#slotCount, ended }: StartedJob): void {
    this.#slotCount = Math.min(concurrency, this.#countMax);
    if (ended === undefined) return;
    this.#runningCount += 1;
    void ended.then(() => {
      this.#runningCount -= 1;
      this.#startJobs();
      this.#owner.roomGrew();
    });
  }
}
