/**
 * Detects that a stream's limits have removed messages that a service had not reached, or a job that
 * awaited its retry. The server does not record the subjects of the former, so they may not have been jobs.
 *
 * A pull request moves the service's position past such a gap, and leaves no trace of it. The watch
 * therefore checks while the worker does not pull, and when its deliveries skip unusually many messages.
 *
 * It also checks before the first pull after a start, a reconnection or a pause, and at least every
 * 10 s. It reports a loss once, until the service has caught up.
 */
import type { ConsumerInfo, StreamState } from "@nats-io/jetstream";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import type { DeliveryInfo, StoredMessage } from "./stored-message.ts";

const nsPerMs = 1_000_000;
/** The time between checks while all slots are taken, or a job awaits its retry. */
const checkMs = 1_000;
/** A worker that has neither pulled nor checked for this long was paused or disconnected. */
const absenceMs = 2_500;
/** How long the check after an absence may delay the next pull. */
const holdMsMax = 1_000;
/** Further retries are not watched. Retention usually removes the earlier ones first. */
const retriesMax = 4_096;
/** The entry in a consumer's metadata for a position that the server does not report. */
const reachedKey = "plexo.reached";
const unreached = "messages that the service had not reached";

export interface RetentionWatchOwner {
  /** Asks the server. Undefined if that fails. */
  streamState(): Promise<StreamState | undefined>;
  /** Asks the server. Undefined if that fails. */
  info(): Promise<ConsumerInfo | undefined>;
  /** Replaces the consumer's metadata. Does nothing if that fails, as before nats-server 2.10. */
  setMetadata(metadata: Record<string, string>): Promise<unknown>;
  /** Whether the worker has an open pull request. */
  isPulling(): boolean;
  /** The worker may pull again. */
  resume(): void;
  removed(what: string): void;
}

export class RetentionWatch {
  readonly #owner: RetentionWatchOwner;
  readonly #alarm = new Alarm(systemClock, () => void this.#checkIfAtRisk());
  #isStopped = false;
  #polled: ConsumerInfo;
  /** The service has had all jobs up to this sequence number. The server may report a lower one. */
  #position: number;
  /** The last delivery to this worker. */
  #last: DeliveryInfo | undefined;
  #arrivedAtMs = 0;
  /** The time from the last delivery to the next pull; 0 if another pull was open. */
  #withoutPullMs: number | undefined;
  /** When the worker last pulled or checked. */
  #presentAtMs = systemClock.nowMs();
  /** When the worker stopped, if the server had its pull request until then. */
  #pulledUntilMs = Number.NEGATIVE_INFINITY;
  #isHolding = false;
  /** The most skipped messages that have caused a check since the last poll. */
  #skippedCountMax = 0;
  /** When each job that this worker has NAKed is due, by its sequence number. */
  readonly #retries = new Map<number, number>();
  /** Another worker may have taken the retries that were due by this time. */
  #sharedAtMs = Number.NEGATIVE_INFINITY;
  /** A service that stays behind is reported once, until it has caught up. */
  #hasReported = false;

  constructor(info: ConsumerInfo, owner: RetentionWatchOwner) {
    this.#owner = owner;
    this.#polled = info;
    this.#position = positionOf(info);
    // The connection decides whether the process stays alive.
    this.#alarm.unref();
    this.#alarm.set(systemClock.nowMs() + checkMs);
  }

  /** Call it before the pull requests end. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#alarm.set(undefined);
    const nowMs = systemClock.nowMs();
    const isPresent = nowMs - this.#presentAtMs <= absenceMs;
    if (isPresent && this.#owner.isPulling()) this.#pulledUntilMs = nowMs;
  }

  /**
   * Stores the position for the next worker, which would take the messages after the last job for a gap.
   * Call it after the last ack.
   */
  async savePosition(): Promise<void> {
    const state = await this.#owner.streamState();
    if (state === undefined) return;
    const hasJustPulled = systemClock.nowMs() - this.#pulledUntilMs < checkMs;
    const info = await this.#owner.info();
    // A worker that still pulls saves it later. A job that awaits its retry may yet be removed.
    if (info === undefined || info.num_waiting > 0 || info.num_ack_pending > 0) return;
    const hasNoGap = hasJustPulled || this.#position + 1 >= state.first_seq;
    const reached = hasNoGap && info.num_pending === 0 ? state.last_seq : this.#position;
    if (reached > positionOf(info))
      await this.#owner.setMetadata({ ...info.config.metadata, [reachedKey]: String(reached) });
  }

  /** Call it before the first pull of an existing consumer, and then regularly. */
  async polled(info: ConsumerInfo): Promise<void> {
    const previous = this.#polled;
    this.#polled = info;
    this.#skippedCountMax = 0;
    this.#position = Math.max(this.#position, positionOf(info));
    if (previous.created === info.created && jobCountOf(info) < jobCountOf(previous))
      await this.#reportIfRemoved(previous.delivered.stream_seq + 1);
    if (!isIdle(info) || this.#retries.size > 0) await this.#check();
    if (!isIdle(info)) return;
    this.#hasReported = false;
    await this.#passOtherSubjects();
  }

  /** nats-server 2.15 reports the last job as the position of an idle service, however old it is. */
  async #passOtherSubjects(): Promise<void> {
    const last = this.#last;
    const state = await this.#owner.streamState();
    if (state === undefined || last !== this.#last) return;
    this.#position = Math.max(this.#position, state.last_seq);
    if (this.#owner.isPulling()) this.#withoutPullMs = 0;
  }

  /** A pull request got no reply, so the server may have had none for any length of time. */
  unserved(): void {
    this.#withoutPullMs = Number.POSITIVE_INFINITY;
  }

  reconnected(): void {
    void this.#holdAndCheck();
  }

  /** Call it before each pull request. If it returns false, wait for `resume`. */
  admitPull(): boolean {
    const nowMs = systemClock.nowMs();
    if (nowMs - this.#presentAtMs > absenceMs) void this.#holdAndCheck();
    if (this.#isHolding) return false;
    this.#withoutPullMs ??= nowMs - this.#arrivedAtMs;
    this.#presentAtMs = nowMs;
    return true;
  }

  arrived(message: StoredMessage): void {
    const { info } = message;
    const nowMs = systemClock.nowMs();
    message.onNak = this.#watchRetry;
    this.#retries.delete(info.streamSequence);
    if (this.#last !== undefined) this.#compare(this.#last, info, nowMs);
    this.#last = info;
    this.#arrivedAtMs = nowMs;
    this.#withoutPullMs = this.#owner.isPulling() ? 0 : undefined;
    this.#position = Math.max(this.#position, info.streamSequence);
  }

  /** Looks for a gap between two successive deliveries to this worker. */
  #compare(last: DeliveryInfo, next: DeliveryInfo, nowMs: number): void {
    const otherCount = next.deliverySequence - last.deliverySequence - 1;
    if (otherCount !== 0) {
      this.#sharedAtMs = nowMs;
      // The other workers may have moved the position anywhere since.
      if (last.waitingCount <= otherCount || nowMs - this.#arrivedAtMs > checkMs) return;
    }
    const expected = this.#position + otherCount + 1;
    const skippedCount = next.streamSequence - expected;
    // Other subjects cause gaps all the time. The doubling keeps the checks few.
    if (skippedCount <= 2 * this.#skippedCountMax) return;
    // A pull that has waited for its job has missed none.
    const storedLaterMs = (next.timestampNanos - last.timestampNanos) / nsPerMs;
    if (last.waitingCount === 0 && storedLaterMs >= (this.#withoutPullMs ?? 0)) return;
    this.#skippedCountMax = skippedCount;
    void this.#reportIfRemoved(expected);
  }

  readonly #watchRetry = (sequence: number, delayMs: number): void => {
    if (this.#retries.size < retriesMax) this.#retries.set(sequence, systemClock.nowMs() + delayMs);
  };

  async #holdAndCheck(): Promise<void> {
    if (this.#isHolding) return;
    this.#isHolding = true;
    await new Promise<void>((resolve) => {
      systemClock.startTimer(holdMsMax, resolve).unref();
      void this.#check().then(resolve);
    });
    this.#isHolding = false;
    this.#presentAtMs = systemClock.nowMs();
    this.#owner.resume();
  }

  async #checkIfAtRisk(): Promise<void> {
    const nowMs = systemClock.nowMs();
    const awaitsRetry = [...this.#retries.values()].some((dueMs) => dueMs + checkMs > nowMs);
    if (awaitsRetry || !this.#owner.isPulling()) {
      await this.#check();
      this.#presentAtMs = Math.max(this.#presentAtMs, nowMs);
    }
    if (!this.#isStopped) this.#alarm.set(systemClock.nowMs() + checkMs);
  }

  async #check(): Promise<void> {
    const state = await this.#owner.streamState();
    if (state === undefined) return;
    const first = state.first_seq;
    const isBehind = (position: number): boolean => position + 1 < first;
    if (!isBehind(this.#position) && this.#retriesBefore(first).length === 0) return;
    // The service may have taken those messages meanwhile.
    const info = await this.#owner.info();
    if (info === undefined) return;
    const reached = isIdle(info) ? state.last_seq : positionOf(info);
    this.#position = Math.max(this.#position, reached);
    if (isBehind(this.#position)) {
      this.#report(unreached);
      this.#position = first - 1;
    }
    const hasAllDeliveries = info.delivered.consumer_seq <= (this.#last?.deliverySequence ?? 0);
    for (const [sequence, dueMs] of this.#retriesBefore(first)) {
      if (!hasAllDeliveries && dueMs <= systemClock.nowMs()) continue;
      this.#retries.delete(sequence);
      this.#report(`a job that awaited its retry (sequence ${sequence})`);
    }
  }

  /** Also forgets the retries that another worker may have taken. */
  #retriesBefore(first: number): [sequence: number, dueMs: number][] {
    for (const [sequence, dueMs] of this.#retries)
      if (dueMs <= this.#sharedAtMs) this.#retries.delete(sequence);
    return [...this.#retries].filter(([sequence]) => sequence < first);
  }

  async #reportIfRemoved(sequence: number): Promise<void> {
    const state = await this.#owner.streamState();
    if (state !== undefined && sequence < state.first_seq) this.#report(unreached);
  }

  #report(what: string): void {
    if (this.#hasReported) return;
    this.#hasReported = true;
    this.#owner.removed(what);
  }
}

function positionOf({ delivered, config }: ConsumerInfo): number {
  return Math.max(delivered.stream_seq, Number(config.metadata?.[reachedKey]) || 0);
}

/** A waiting worker gets each job at once, although its position lags behind other subjects. */
function isIdle(info: ConsumerInfo): boolean {
  return info.num_waiting > 0 && info.num_pending === 0;
}

/** Deliveries and waiting jobs. The sum falls only if waiting jobs are removed. */
function jobCountOf(info: ConsumerInfo): number {
  return info.delivered.consumer_seq + info.num_pending;
}
