/**
 * Takes in the messages of one consumer. Without a service, it passes them on as they come. In a
 * service, it pulls jobs by the handlers' capacity, and returns those that it cannot start to the other
 * workers.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { Alarm } from "../../../io/alarm.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink } from "../link.ts";
import { signalsPerAckWait } from "./in-flight.ts";
import { JobQueue, type RunningJob } from "./job-queue.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { Puller } from "./puller.ts";
import type { StoredMessage } from "./stored-message.ts";
import { UnstartedLog } from "./unstarted-log.ts";

/** A job that has waited this long for a slot goes back, if the service has another worker. */
const waitMsMax = 1_000;
const abandonedDelayMs = 100;
const recordTriesMax = 10;
const recordPauses = { retryMinMs: 30, retryMaxMs: 100 };

/** What an intake needs from its consumer. */
export interface IntakeOwner {
  bytesMax(): number;
  /** Returns a prefix of reply subjects that has not been used. */
  newInbox(): string;
  /** @param unstartedCount How many earlier deliveries were no attempts. */
  start(message: StoredMessage, unstartedCount: number): RunningJob | undefined;
  /** Asks the server. Undefined if it does not reply, or has lost the consumer. */
  info(): Promise<ConsumerInfo | undefined>;
  describe(description: string): Promise<unknown>;
  failed(what: string, cause: unknown): void;
}

export class Intake {
  readonly #link: NatsLink;
  readonly #options: CompleteStreamOptions;
  readonly #owner: IntakeOwner;
  /** Undefined without a service. */
  readonly #jobs: JobQueue<StoredMessage> | undefined;
  readonly #waitAlarm = new Alarm(systemClock, () => this.#checkWaiting());
  #isWatchingWaiting = false;
  /** That of the pull requests; undefined while the intake is stopped. */
  #subject: string | undefined;
  #puller: Puller | undefined;
  #lastDeliverySequence = 0;
  #unstarted = new UnstartedLog();
  /** The read of `#unstarted` that has not been sent yet. */
  #nextRead: Promise<void> | undefined;
  #returning: Promise<void> | undefined;
  /** The unstarted jobs that go back as soon as they are recorded. */
  #taken: StoredMessage[] = [];

  constructor(link: NatsLink, options: CompleteStreamOptions, owner: IntakeOwner) {
    this.#link = link;
    this.#options = options;
    this.#owner = owner;
    if (options.service !== undefined) {
      this.#jobs = new JobQueue(options.inFlightMax, {
        start: (job) => owner.start(job, this.#unstarted.countBefore(job.info)),
        roomGrew: () => this.#puller?.pull(),
      });
    }
    // The connection decides whether the process stays alive.
    this.#waitAlarm.unref();
  }

  /** Begins to pull, or begins anew. @param subject That of the consumer's pull requests. */
  start(subject: string): void {
    this.#subject = subject;
    void this.#puller?.stop();
    const [jobs, { inFlightMax }] = [this.#jobs, this.#options];
    this.#puller = new Puller(this.#link, subject, this.#owner.newInbox(), {
      // Without a service, the server's limit on unacknowledged messages is this program's own.
      room: () => jobs?.room ?? inFlightMax,
      batchSize: () => jobs?.batchSize ?? 1,
      finishes: () => this.#mayGetJobsFromAfar,
      bytesMax: () => this.#owner.bytesMax(),
      arrived: (message) => this.#arrived(message),
      unserved: () => void this.#owner.info(),
      refused: (reason) => this.#owner.failed("the server refuses to deliver", new Error(reason)),
    });
    this.#puller.pull();
  }

  reconnected(): void {
    this.#puller?.reconnected();
  }

  /** Stops for good. Resolves when no message is on its way, and the unstarted jobs are returned. */
  async stop(): Promise<void> {
    this.#subject = undefined;
    this.#jobs?.pause();
    this.#waitAlarm.set(undefined);
    await this.#returning;
    await this.#returnWaiting();
  }

  /** Returns the unstarted jobs at once, because `stop` has no more time. Each counts an attempt. */
  abandon(): void {
    for (const job of [...this.#taken.splice(0), ...(this.#jobs?.takeWaiting() ?? [])]) {
      // Until then, nats-server before 2.10.14 could assign it to an ended pull request.
      job.nak(abandonedDelayMs);
    }
  }

  #arrived(message: StoredMessage): void {
    const { deliveryCount, deliverySequence } = message.info;
    this.#lastDeliverySequence = deliverySequence;
    if (this.#jobs === undefined) {
      this.#owner.start(message, 0);
      return;
    }
    this.#jobs.add(message, deliveryCount > 1 ? this.#readUnstarted() : undefined);
    if (!this.#isWatchingWaiting) this.#watchWaiting();
  }

  /** The messages that arrive together share one request. */
  #readUnstarted(): Promise<void> {
    this.#nextRead ??= Promise.resolve().then(async () => {
      this.#nextRead = undefined;
      const info = await this.#owner.info();
      if (info !== undefined) this.#unstarted = new UnstartedLog(info.config.description);
    });
    return this.#nextRead;
  }

  #watchWaiting(): void {
    this.#isWatchingWaiting =
      this.#subject !== undefined && this.#jobs?.waitingSinceMs !== undefined;
    if (!this.#isWatchingWaiting) return;
    const delayMs = Math.min(waitMsMax / 2, this.#options.ackWaitMs / signalsPerAckWait);
    this.#waitAlarm.set(systemClock.nowMs() + delayMs);
  }

  #checkWaiting(): void {
    const waitedMs = systemClock.nowMs() - (this.#jobs?.waitingSinceMs ?? Number.POSITIVE_INFINITY);
    if (waitedMs >= this.#options.ackWaitMs / signalsPerAckWait) {
      for (const job of this.#jobs?.waiting ?? []) job.working();
    }
    if (waitedMs >= waitMsMax) {
      this.#returning ??= this.#returnToOthers().finally(() => (this.#returning = undefined));
    }
    this.#watchWaiting();
  }

  /** The only worker of a service keeps its jobs, and so their order. */
  async #returnToOthers(): Promise<void> {
    const info = await this.#owner.info();
    if (info === undefined || this.#jobs?.waitingSinceMs === undefined) return;
    const hasIdleOther = info.num_waiting > (this.#puller?.openCount ?? 0);
    const hasBusyOther = info.delivered.consumer_seq > this.#lastDeliverySequence;
    if (!hasIdleOther && !hasBusyOther) return;
    await this.#returnWaiting();
    if (this.#subject !== undefined) this.start(this.#subject);
  }

  /** True if another server than the connected one may deliver jobs. */
  get #mayGetJobsFromAfar(): boolean {
    if (this.#jobs === undefined) return false;
    const { isInCluster, hasJetStream } = this.#link;
    return isInCluster || !hasJetStream || this.#options.domain !== undefined;
  }

  async #returnWaiting(): Promise<void> {
    const puller = this.#puller;
    this.#puller = undefined;
    if (this.#mayGetJobsFromAfar) await puller?.finish();
    await puller?.stop();
    if (this.#jobs === undefined) return;
    this.#taken = [...this.#jobs.takeWaiting()];
    await this.#recordUnstarted().catch((cause: unknown) => {
      this.#owner.failed(
        `${this.#taken.length} returned jobs will count one attempt too many`,
        cause,
      );
    });
    for (const job of this.#taken.splice(0)) job.nak();
  }

  /**
   * The server has no conditional update, so workers that stop together overwrite each other's
   * entries. Each therefore waits until the others' updates have arrived, and adds what is missing.
   */
  async #recordUnstarted(): Promise<void> {
    const pauses = new BackOff(recordPauses);
    for (let tryCount = 0; tryCount < recordTriesMax; tryCount++) {
      const startedMs = systemClock.nowMs();
      // This request also makes the server drop the ended pull requests. Otherwise nats-server before
      // 2.10.14 assigns a returned message to one of them, and redelivers it only after `ackWaitMs`.
      const info = await this.#owner.info();
      if (info === undefined) return;
      const log = new UnstartedLog(info.config.description);
      const missing = this.#taken.map((job) => job.info).filter((each) => !log.has(each));
      if (missing.length === 0) return;
      await this.#owner.describe(log.with(missing, info.ack_floor.stream_seq));
      const pauseMs = systemClock.nowMs() - startedMs + pauses.next();
      await new Promise<void>((resolve) => systemClock.startTimer(pauseMs, resolve));
    }
  }
}
