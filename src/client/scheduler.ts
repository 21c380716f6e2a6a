/** Runs a client's handlers in time slices, so that its socket is served during a backlog. */

import { systemClock } from "../io/clock.ts";
import { scheduleImmediate } from "../io/immediate.ts";
import { Deque } from "../util/collections/deque.ts";

/**
 * Calls at most one handler, and never throws.
 * @returns True if the handler's promise should get time to settle before the next task.
 */
type Task = () => boolean | void;

interface Arrival {
  readonly task: Task;
  readonly byteCount: number;
  readonly deadline: Deadline | undefined;
}

interface Deadline {
  readonly atMs: number;
  /** Called if the task still waits at that time. It must not add a task. */
  readonly missed: () => void;
}

export interface ScheduledRequest {
  release(): void;
  remove(): void;
}

const sliceMs = 10;
/** Enough for a few nested `await`s. An event-loop tick for each handler would lower the rate. */
const settlingMicrotasks = 12;
const backlogBytesMax = 67_108_864;
/** The memory of a waiting message beside its payload. */
export const overheadBytes = 256;

export class Scheduler {
  readonly #paused: () => void;
  readonly #arrivals = new Deque<Arrival>();
  readonly #resumed = new Deque<Task>();
  /** Limited by the `concurrency` of the responders. */
  readonly #requests = new Set<{ readonly task: Task; isHeld: boolean }>();
  #backlogBytes = 0;
  /** How many of the oldest arrivals have no deadline left to check. */
  #checkedCount = 0;
  #sliceEndMs: number | undefined;
  /** How many tasks `add` is running itself, because the backlog is full. */
  #overflowDepth = 0;
  isRunning = false;

  /** @param paused Called when `isRunning` turns false. */
  constructor(paused: () => void) {
    this.#paused = paused;
  }

  /** True if the caller is a task, and so sees the client as it was when that task arrived. */
  get isInTask(): boolean {
    return this.isRunning || this.#overflowDepth > 0;
  }

  /** Adds a task in order of arrival. Without a backlog, it runs at once. */
  add(task: Task, payloadBytes = 0, deadline?: Deadline): void {
    const byteCount = payloadBytes + overheadBytes;
    this.#arrivals.push({ task, byteCount, deadline });
    this.#backlogBytes += byteCount;
    // Backpressure: the socket is not read meanwhile.
    while (this.#backlogBytes > backlogBytesMax) {
      this.#overflowDepth += 1;
      this.#take()?.();
      this.#overflowDepth -= 1;
    }
    this.#start();
  }

  /** Reports the missed deadlines. It runs after each slice of a backlog, so they need no timers. */
  checkDeadlines(): void {
    for (; this.#checkedCount < this.#arrivals.length; this.#checkedCount++) {
      const deadline = this.#arrivals.at(this.#checkedCount)?.deadline;
      if (deadline && deadline.atMs > systemClock.nowMs()) return;
      deadline?.missed();
    }
  }

  /** Adds a task for a message or a state change that has already waited, ahead of later arrivals. */
  resume(task: Task): void {
    this.#resumed.push(task);
    this.#start();
  }

  /**
   * Adds a request in order of arrival.
   * @param isHeld If true, this request and all later requests wait until it is released or removed.
   */
  addRequest(task: Task, isHeld: boolean, payloadBytes?: number): ScheduledRequest {
    const request = { task, isHeld };
    let isRemoved = false;
    this.add(() => {
      if (!isRemoved) this.#requests.add(request);
    }, payloadBytes);
    return {
      release: () => {
        request.isHeld = false;
        this.#start();
      },
      remove: () => {
        isRemoved = true;
        // Deferred, because the next request may be removed with this one.
        if (this.#requests.delete(request)) queueMicrotask(() => this.#start());
      },
    };
  }

  /** Resolves when the tasks that `add` has got so far have run. */
  caughtUp(): Promise<void> {
    return new Promise((resolve) =>
      this.add(() => {
        resolve();
        return true;
      }),
    );
  }

  get #hasTasks(): boolean {
    return this.#arrivals.length + this.#resumed.length > 0 || this.#canStartRequest;
  }

  get #canStartRequest(): boolean {
    if (this.#requests.size === 0) return false;
    const [oldest] = this.#requests;
    return oldest?.isHeld === false;
  }

  #start(): void {
    if (!this.isRunning) this.#run();
  }

  #run(): void {
    this.isRunning = true;
    while (this.#hasTasks && this.#hasTime()) {
      if (this.#take()?.()) return void this.#runAfterSettling();
    }
    this.isRunning = false;
    this.checkDeadlines();
    this.#paused();
  }

  async #runAfterSettling(): Promise<void> {
    for (let count = 0; count < settlingMicrotasks; count++) await Promise.resolve();
    this.#run();
  }

  /** Starts a slice if there is none. */
  #hasTime(): boolean {
    const nowMs = systemClock.nowMs();
    if (this.#sliceEndMs !== undefined) return nowMs < this.#sliceEndMs;
    this.#sliceEndMs = nowMs + sliceMs;
    // Not a timer, which a hidden tab would delay. Only a second tick follows the input that arrives during the slice.
    scheduleImmediate(() =>
      this.#hasTasks ? scheduleImmediate(() => this.#endSlice()) : this.#endSlice(),
    );
    return true;
  }

  #endSlice(): void {
    this.#sliceEndMs = undefined;
    this.#start();
  }

  #take(): Task | undefined {
    if (!this.#canStartRequest) return this.#resumed.shift() ?? this.#takeArrival();
    const [oldest] = this.#requests;
    if (oldest) this.#requests.delete(oldest);
    return oldest?.task;
  }

  #takeArrival(): Task | undefined {
    const arrival = this.#arrivals.shift();
    if (this.#checkedCount > 0) this.#checkedCount -= 1;
    this.#backlogBytes -= arrival?.byteCount ?? 0;
    return arrival?.task;
  }
}
