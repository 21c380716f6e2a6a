/**
 * Takes in the messages of one consumer. Without a service, it passes them on as they come. In a
 * service, it pulls jobs for the handlers' free slots, and runs them, also while it stops. The server
 * counts each delivery as an attempt, so a job goes back only if its handler hangs or has ended.
 *
 * A pull request cannot be cancelled. The server even serves it after the end of its subscription, if
 * another client subscribes to `>`. A closing worker therefore waits for its requests to end. A job
 * whose slot a retried dead letter has taken goes back at `close`, or after `ackWaitMs`.
 *
 * If a message crashes every worker, the other messages of those workers do not become dead
 * letters.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink } from "../link.ts";
import { abandonedDelayMs, deliveriesMaxOf, signalsPerAckWait } from "./in-flight.ts";
import { JobQueue, type StartedJob } from "./job-queue.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { Puller } from "./puller.ts";
import type { RetentionWatch } from "./retention-watch.ts";
import type { Job, RetriedLetter } from "./retried-letter.ts";
import { RoundTripWatch } from "./round-trip-watch.ts";
import { StoredMessage } from "./stored-message.ts";

/** What an intake needs from its consumer. */
export interface IntakeOwner {
  /** Asks the server. Undefined if it does not reply, or has lost the consumer. */
  info(): Promise<ConsumerInfo | undefined>;
  bytesMax(): number;
  /** Returns a prefix of reply subjects that has not been used. */
  newInbox(): string;
  start(job: Job): StartedJob | undefined;
  failed(what: string, cause: unknown): void;
  /** Nothing has failed, but jobs wait longer than they need to. */
  slow(advice: string): void;
}

export class Intake {
  readonly #link: NatsLink;
  readonly #options: CompleteStreamOptions;
  readonly #owner: IntakeOwner;
  /** Undefined without a service. */
  readonly #jobs: JobQueue<Job> | undefined;
  readonly #waitAlarm = new Alarm(systemClock, () => this.#checkWaiting());
  #isWatchingWaiting = false;
  /** How many in-progress signals each waiting job has had. */
  readonly #signalCounts = new WeakMap<Job, number>();
  readonly #roundTrips = new RoundTripWatch({
    info: () => this.#owner.info(),
    limited: (roundTripMs, waitingCount) => this.#reportRoundTrip(roundTripMs, waitingCount),
  });
  #puller: Puller | undefined;
  /** Once the intake is paused: the jobs that have arrived since, and go back. */
  #unwanted: Job[] | undefined;

  constructor(link: NatsLink, options: CompleteStreamOptions, owner: IntakeOwner) {
    this.#link = link;
    this.#options = options;
    this.#owner = owner;
    if (options.service !== undefined) {
      this.#jobs = new JobQueue(options.inFlightMax, {
        start: (job) => owner.start(job),
        roomGrew: () => this.pull(),
      });
    }
    // The connection decides whether the process stays alive.
    this.#waitAlarm.unref();
  }

  /**
   * Begins to pull, also again after the server has lost the consumer.
   * @param subject That of the consumer's pull requests.
   */
  start(subject: string, retention?: RetentionWatch): void {
    void this.#puller?.stop();
    const [jobs, { inFlightMax }] = [this.#jobs, this.#options];
    this.#puller = new Puller(this.#link, subject, this.#owner.newInbox(), {
      // Without a service, the server's limit on unacknowledged messages is this program's own.
      room: () => jobs?.room ?? inFlightMax,
      admitPull: () => retention?.admitPull() ?? true,
      finishes: () => jobs !== undefined,
      bytesMax: () => this.#owner.bytesMax(),
      arrived: (message) => {
        retention?.arrived(message);
        if (jobs !== undefined) this.#roundTrips.arrived(message.info, jobs.slotCount);
        this.#add(message);
      },
      unserved: () => {
        retention?.unserved();
        void this.#owner.info();
      },
      refused: (reason) => this.#owner.failed("the server refuses to deliver", new Error(reason)),
    });
    this.#puller.pull();
  }

  /** True while a pull request is open. */
  get isPulling(): boolean {
    return this.#puller?.isPulling === true;
  }

  pull(): void {
    this.#puller?.pull();
  }

  reconnected(): void {
    this.#puller?.reconnected();
  }

  /** Queues a dead letter behind the jobs that have arrived. Resolves when a slot is free again. */
  async retry(letter: RetriedLetter): Promise<void> {
    this.#add(letter);
    await this.#jobs?.vacancy();
  }

  /** Starts no further job, because the subscription has ended. `stop` returns the waiting ones. */
  pause(): void {
    this.#unwanted ??= [...(this.#jobs?.takeWaiting() ?? [])];
  }

  /**
   * Stops for good. Resolves when no message is on its way. A job without a slot goes back, because it
   * might start too late to finish.
   */
  async stop(): Promise<void> {
    const waiting = this.#jobs?.takeWaiting() ?? [];
    for (const job of waiting) job.nak(abandonedDelayMs);
    await this.#endPulls();
    this.#returnAll(0);
  }

  /** Returns the waiting jobs at once, because `stop` has no more time. */
  abandon(): void {
    void this.#puller?.stop();
    this.#returnAll(abandonedDelayMs);
  }

  #returnAll(delayMs: number): void {
    this.pause();
    for (const job of this.#unwanted?.splice(0) ?? []) job.nak(delayMs);
    this.#waitAlarm.set(undefined);
  }

  #add(job: Job): void {
    if (this.#jobs === undefined) this.#owner.start(job);
    else if (this.#unwanted === undefined) this.#jobs.add(job);
    else this.#unwanted.push(job);
    if (!this.#isWatchingWaiting) this.#watchWaiting();
  }

  #reportRoundTrip(roundTripMs: number, waitingCount: number): void {
    const isCapped = this.#jobs?.slotCount === this.#options.inFlightMax;
    this.#owner.slow(
      `${waitingCount} jobs are waiting: ` +
        `the worker spends most of its time on round trips of ${Math.round(roundTripMs)} ms to the server; ` +
        `use an async handler with a higher concurrency${isCapped ? " and inFlightMax" : ""}, ` +
        "or move the worker closer if its jobs must run in order",
    );
  }

  #watchWaiting(): void {
    this.#isWatchingWaiting = (this.#jobs?.waiting.length ?? 0) > 0;
    if (!this.#isWatchingWaiting) return;
    this.#waitAlarm.set(systemClock.nowMs() + this.#options.ackWaitMs / signalsPerAckWait);
  }

  #checkWaiting(): void {
    for (const job of this.#jobs?.takeWaiting((each) => this.#isOverdue(each)) ?? []) job.nak();
    for (const job of this.#jobs?.waiting ?? []) {
      job.working();
      this.#signalCounts.set(job, (this.#signalCounts.get(job) ?? 0) + 1);
    }
    this.#watchWaiting();
  }

  /** True if the job has waited for `ackWaitMs`, so that the handler seems to hang. */
  #isOverdue(job: Job): boolean {
    if (!(job instanceof StoredMessage)) return false;
    // After its last delivery, the next worker would make a dead letter of a job without running it.
    if (job.info.deliveryCount >= deliveriesMaxOf(this.#options.attemptsMax)) return false;
    return this.#signalCounts.get(job) === signalsPerAckWait;
  }

  async #endPulls(): Promise<void> {
    const puller = this.#puller;
    if (puller === undefined) return;
    if (this.#jobs !== undefined) await puller.finish();
    await puller.stop();
    // This request makes the server drop the ended pull requests. Otherwise nats-server before
    // 2.10.14 assigns a returned job to one of them, and redelivers it only after `ackWaitMs`.
    if (this.#jobs !== undefined && puller.openCount > 0) await this.#owner.info();
    this.#puller = undefined;
  }
}
