/**
 * Limits the jobs that a server has passed to its stream, so that the send queue keeps room for other messages.
 *
 * A job also holds its slot while it waits for a slow subscriber, up to the send timeout.
 */

export interface Job {
  readonly byteCount: number;
  /** Passes the job to the stream, and replies to its client. It never rejects. */
  run(): Promise<void>;
}

/** Half of the messages of a default send queue, and an eighth of its bytes. */
const runningMax = { count: 500, byteCount: 8 * 2 ** 20 } as const;

export class JobSlots {
  /** By client, in round-robin order. No list is empty. */
  readonly #waiting = new Map<object, Job[]>();
  #runningCount = 0;
  #runningBytes = 0;

  add(client: object, job: Job): void {
    const jobs = this.#waiting.get(client);
    if (jobs === undefined) this.#waiting.set(client, [job]);
    else jobs.push(job);
    this.#fillSlots();
  }

  /** Discards the jobs of a client that have not started. */
  forget(client: object): void {
    this.#waiting.delete(client);
  }

  #fillSlots(): void {
    // The iteration also visits the clients that it moves to the end.
    for (const [client, jobs] of this.#waiting) {
      if (this.#runningCount >= runningMax.count || this.#runningBytes >= runningMax.byteCount)
        return;
      const job = jobs.shift();
      this.#waiting.delete(client);
      if (jobs.length > 0) this.#waiting.set(client, jobs);
      if (job !== undefined) void this.#run(job);
    }
  }

  async #run(job: Job): Promise<void> {
    this.#runningCount += 1;
    this.#runningBytes += job.byteCount;
    await job.run();
    this.#runningCount -= 1;
    this.#runningBytes -= job.byteCount;
    this.#fillSlots();
  }
}
