/** Detects that a sent type has no subscribers, perhaps because they use another name for it. */
import { Alarm } from "../../io/alarm.ts";
import { type Clock, systemClock } from "../../io/clock.ts";

/** Subscribers may be starting at the same time as the sender. */
const checkDelayMs = 3_000;
/** Limits the reports per check, because each compares the type with all remote subscriptions. */
const reportsPerCheckMax = 16;

export class NoSubscriberCheck {
  readonly #hasSubscriber: (topic: string) => boolean;
  readonly #report: (topic: string) => void;
  /** When to check each topic for subscribers, earliest first. */
  readonly #dueMs = new Map<string, number>();
  readonly #clock: Clock;
  readonly #alarm: Alarm;

  /**
   * @param report Called once for each topic that has no subscriber from `sent` until a few seconds
   *   later, or until `end`.
   */
  constructor(
    hasSubscriber: (topic: string) => boolean,
    report: (topic: string) => void,
    clock: Clock = systemClock,
  ) {
    this.#hasSubscriber = hasSubscriber;
    this.#report = report;
    this.#clock = clock;
    this.#alarm = new Alarm(clock, () => this.#check());
    // The sockets decide whether the process stays alive.
    this.#alarm.unref();
  }

  /** Whether a sent topic still waits for its check. */
  get isPending(): boolean {
    return this.#dueMs.size > 0;
  }

  /** Called for the first message of a topic. */
  sent(topic: string): void {
    if (this.#hasSubscriber(topic)) return;
    this.#dueMs.set(topic, this.#clock.nowMs() + checkDelayMs);
    if (this.#dueMs.size === 1) this.#alarm.set(this.#dueMs.get(topic));
  }

  /** Called when `topics` (default: all) may have new subscribers, which may be gone by the check. */
  update(topics: Iterable<string> = this.#dueMs.keys()): void {
    for (const topic of topics) {
      if (this.#dueMs.has(topic) && this.#hasSubscriber(topic)) this.cancel(topic);
    }
  }

  cancel(topic: string): void {
    this.#dueMs.delete(topic);
  }

  cancelAll(): void {
    this.#dueMs.clear();
  }

  /** Checks the remaining topics at once, so that a short script gets its warning too. */
  end(): void {
    this.#alarm.set(undefined);
    this.#reportDue(Number.POSITIVE_INFINITY);
  }

  #check(): void {
    const nowMs = this.#clock.nowMs();
    this.#reportDue(nowMs);
    if (this.#dueMs.size > 0) this.#alarm.set(nowMs + checkDelayMs);
  }

  #reportDue(untilMs: number): void {
    let reportCount = 0;
    for (const [topic, dueMs] of this.#dueMs) {
      if (dueMs > untilMs || reportCount === reportsPerCheckMax) break;
      this.#dueMs.delete(topic);
      if (this.#hasSubscriber(topic)) continue;
      reportCount += 1;
      this.#report(topic);
    }
  }
}
