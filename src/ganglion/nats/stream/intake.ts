/**
 * Takes in the messages of one consumer. Without a service, it passes them on as they come. In a
 * service, it pulls jobs by the handlers' capacity, and runs them, also while it stops. The server
 * counts each delivery as an attempt, so a job goes back only if its handler hangs or has ended.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import type { NatsLink } from "../link.ts";
import { abandonedDelayMs, deliveriesMaxOf, signalsPerAckWait } from "./in-flight.ts";
import { JobQueue, type RunningJob } from "./job-queue.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { Puller } from "./puller.ts";
import type { StoredMessage } from "./stored-message.ts";

/** A job that has waited this long for a slot goes back, if the service has another worker. */
const waitMsMax = 1_000;

/** What an intake needs from its consumer. */
export interface IntakeOwner {
  /** Asks the server. Undefined if it does not reply, or has lost the consumer. */
  info(): Promise<ConsumerInfo | undefined>;
  bytesMax(): number;
  /** Returns a prefix of reply subjects that has not been used. */
  newInbox(): string;
  start(message: StoredMessage): RunningJob | undefined;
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
  /** How long the oldest job had waited at the last check. */
  #lastWaitedMs = 0;
  /** That of the pull requests; undefined while the intake is stopped. */
  #subject: string | undefined;
  #puller: Puller | undefined;
  #lastDeliverySequence = 0;
  #returning: Promise<void> | undefined;

  constructor(link: NatsLink, options: CompleteStreamOptions, owner: IntakeOwner) {
    this.#link = link;
    this.#options = options;
    this.#owner = owner;
    if (options.service !== undefined) {
      this.#jobs = new JobQueue(options.inFlightMax, {
        start: (job) => owner.start(job),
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
  start(subject: string): void {
    this.#subject = subject;
    void this.#puller?.stop();
    const [jobs, { inFlightMax }] = [this.#jobs, this.#options];
    this.#puller = new Puller(this.#link, subject, this.#owner.newInbox(), {
      // Without a service, the server's limit on unacknowledged messages is this program's own.
      room: () => jobs?.room ?? inFlightMax,
      batchSize: () => jobs?.batchSize ?? 1,
      finishes: () => jobs !== undefined,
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

  /** Starts no further job, because the subscription has ended. `stop` returns the waiting ones. */
  pause(): void {
    this.#jobs?.pause();
  }

  /** Stops for good. Resolves when no message is on its way, and no job waits. */
  async stop(): Promise<void> {
    this.#subject = undefined;
    // The server counts a delivery even if the end of the subscription overtakes it.
    if (this.#jobs?.isPaused === false) await this.#puller?.finishUnlessQuiet();
    await this.#returning;
    await this.#endPulls();
    await this.#jobs?.started();
    for (const job of this.#jobs?.takeWaiting() ?? []) job.nak();
    this.#waitAlarm.set(undefined);
  }

  /** Returns the waiting jobs at once, because `stop` has no more time. */
  abandon(): void {
    this.pause();
    void this.#puller?.stop();
    for (const job of this.#jobs?.takeWaiting() ?? []) job.nak(abandonedDelayMs);
  }

  #arrived(message: StoredMessage): void {
    this.#lastDeliverySequence = message.info.deliverySequence;
    if (this.#jobs === undefined) {
      this.#owner.start(message);
      return;
    }
    this.#jobs.add(message);
    if (!this.#isWatchingWaiting) this.#watchWaiting();
  }

  #watchWaiting(): void {
    this.#isWatchingWaiting = this.#jobs?.waitingSinceMs !== undefined;
    if (!this.#isWatchingWaiting) return;
    const delayMs = Math.min(waitMsMax / 2, this.#options.ackWaitMs / signalsPerAckWait);
    this.#waitAlarm.set(systemClock.nowMs() + delayMs);
  }

  #checkWaiting(): void {
    const waitedMs = systemClock.nowMs() - (this.#jobs?.waitingSinceMs ?? Number.POSITIVE_INFINITY);
    if (waitedMs >= this.#options.ackWaitMs / signalsPerAckWait) {
      for (const job of this.#jobs?.waiting ?? []) job.working();
    }
    // If only one check finds a long wait, the process has stalled, and its handlers continue now.
    if (waitedMs >= waitMsMax && this.#lastWaitedMs >= waitMsMax / 2) {
      this.#returning ??= this.#returnToOthers().finally(() => (this.#returning = undefined));
    }
    this.#lastWaitedMs = waitedMs;
    this.#watchWaiting();
  }

  /** The only worker of a service keeps its jobs, and so their order. */
  async #returnToOthers(): Promise<void> {
    // After its last delivery, the next worker would make a dead letter of a job without running it.
    const deliveriesMax = deliveriesMaxOf(this.#options.attemptsMax);
    const mayReturn = (job: StoredMessage): boolean => job.info.deliveryCount < deliveriesMax;
    if (this.#jobs?.waiting.some(mayReturn) !== true) return;
    const [oldest] = this.#jobs.waiting;
    const info = await this.#owner.info();
    // Handlers that have waited for a stalled server continue when it replies.
    if (info === undefined || this.#jobs.waiting[0] !== oldest) return;
    const hasIdleOther = info.num_waiting > (this.#puller?.openCount ?? 0);
    const hasBusyOther = info.delivered.consumer_seq > this.#lastDeliverySequence;
    if (!hasIdleOther && !hasBusyOther) return;
    await this.#endPulls();
    for (const job of this.#jobs.takeWaiting(mayReturn)) job.nak();
    if (this.#subject !== undefined) this.start(this.#subject);
  }

  /** True if another server than the connected one may deliver jobs. */
  get #mayGetJobsFromAfar(): boolean {
    if (this.#jobs === undefined) return false;
    const { isInCluster, hasJetStream } = this.#link;
    return isInCluster || !hasJetStream || this.#options.domain !== undefined;
  }

  async #endPulls(): Promise<void> {
    const puller = this.#puller;
    if (puller === undefined) return;
    if (this.#mayGetJobsFromAfar) await puller.finish();
    await puller.stop();
    // This request makes the server drop the ended pull requests. Otherwise nats-server before
    // 2.10.14 assigns a returned job to one of them, and redelivers it only after `ackWaitMs`.
    if (this.#jobs !== undefined && puller.openCount > 0) await this.#owner.info();
    if (this.#puller === puller) this.#puller = undefined;
  }
}
