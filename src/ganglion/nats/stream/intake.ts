/**
 * Takes in the messages of one consumer. Without a service, it passes them on as they come. In a
 * service, it pulls jobs by the handlers' capacity, and returns those that it cannot start to the other
 * workers.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink } from "../link.ts";
import { signalsPerAckWait } from "./in-flight.ts";
import { JobQueue, type RunningJob } from "./job-queue.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { Puller } from "./puller.ts";
import type { StoredMessage } from "./stored-message.ts";
import { UnstartedRecord, type UnstartedRecordOwner } from "./unstarted-record.ts";

/** A job that has waited this long for a slot goes back, if the service has another worker. */
const waitMsMax = 1_000;
const abandonedDelayMs = 100;

/** What an intake needs from its consumer. */
export interface IntakeOwner extends UnstartedRecordOwner {
  bytesMax(): number;
  /** Returns a prefix of reply subjects that has not been used. */
  newInbox(): string;
  /** @param unstartedCount How many earlier deliveries were no attempts. */
  start(message: StoredMessage, unstartedCount: number): RunningJob | undefined;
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
  readonly #unstarted: UnstartedRecord;
  #returning: Promise<void> | undefined;
  /** The unstarted jobs that go back as soon as they are recorded. */
  #taken: StoredMessage[] = [];

  constructor(link: NatsLink, options: CompleteStreamOptions, owner: IntakeOwner) {
    this.#link = link;
    this.#options = options;
    this.#owner = owner;
    this.#unstarted = new UnstartedRecord(link, owner);
    if (options.service !== undefined) {
      this.#jobs = new JobQueue(options.inFlightMax, {
        start: (job) => owner.start(job, this.#unstarted.countBefore(job.info)),
        roomGrew: () => this.#puller?.pull(),
      });
    }
    // The connection decides whether the process stays alive.
    this.#waitAlarm.unref();
  }

  /**
   * Begins to pull, also again after the server has lost the consumer.
   * @param subject That of the consumer's pull requests.
   */
  start(subject: string, info: ConsumerInfo): void {
    this.#subject = subject;
    if (this.#jobs !== undefined) this.#unstarted.start(info);
    this.#startPuller(subject);
  }

  #startPuller(subject: string): void {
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
    this.#unstarted.stop();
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
    this.#jobs.add(message, deliveryCount > 1 ? this.#unstarted.read() : undefined);
    if (!this.#isWatchingWaiting) this.#watchWaiting();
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
    if (this.#subject !== undefined) this.#startPuller(this.#subject);
  }

  /** True if another server than the connected one may deliver jobs. */
  get #mayGetJobsFromAfar(): boolean {
    if (this.#jobs === undefined) return false;
    const { isInCluster, hasJetStream } = this.#link;
    return isInCluster || !hasJetStream || this.#options.domain !== undefined;
  }

  async #hasBacklog(): Promise<boolean> {
    const info = await this.#owner.info();
    if (info === undefined) return false;
    return info.num_pending > 0 && info.num_ack_pending < (info.config.max_ack_pending ?? 0);
  }

  async #returnWaiting(): Promise<void> {
    const puller = this.#puller;
    this.#puller = undefined;
    if (this.#mayGetJobsFromAfar) await puller?.finish();
    else if (this.#jobs !== undefined) await puller?.settle(() => this.#hasBacklog());
    await puller?.stop();
    if (this.#jobs === undefined) return;
    this.#taken = [...this.#jobs.takeWaiting()];
    const deliveries = this.#taken.map((job) => job.info);
    await this.#unstarted.add(deliveries).catch((cause: unknown) => {
      this.#owner.failed(
        `${this.#taken.length} returned jobs will count one attempt too many`,
        cause,
      );
    });
    for (const job of this.#taken.splice(0)) job.nak();
  }
}
