/** Detects that a sent type has no subscribers, perhaps because they use another name for it. */
import { Alarm } from "../../io/alarm.ts";
import { type Clock, systemClock } from "../../io/clock.ts";

/** Subscribers may be starting at the same time as the sender. */
const patienceMs = 3_000;
/** Limits the reports per check, because each compares the type with all remote subscriptions. */
const toldAtOnceMax = 16;

export class UnheardTypes {
  readonly #isHeard: (topic: string) => boolean;
  readonly #tell: (topic: string) => void;
  /** When to check each topic for subscribers, earliest first. */
  readonly #dueMs = new Map<string, number>();
  readonly #clock: Clock;
  readonly #alarm: Alarm;

  /** @param report Called once for each topic that has no subscriber a few seconds after `sent`. */
  constructor(
    isHeard: (topic: string) => boolean,
    tell: (topic: string) => void,
    clock: Clock = systemClock,
  ) {
    this.#isHeard = isHeard;
    this.#tell = tell;
    this.#clock = clock;
    this.#alarm = new Alarm(clock, () => this.#look());
    // The sockets decide whether the process stays alive.
    this.#alarm.unref();
  }

  /** Called for the first message of a topic. */
  sent(topic: string): void {
    this.#dueMs.set(topic, this.#clock.nowMs() + patienceMs);
    if (this.#dueMs.size === 1) this.#alarm.set(this.#dueMs.get(topic));
  }

  end(): void {
    this.#alarm.set(undefined);
  }

  #look(): void {
    const nowMs = this.#clock.nowMs();
    let toldCount = 0;
    for (const [topic, dueMs] of this.#dueMs) {
      if (dueMs > nowMs || toldCount === toldAtOnceMax) break;
      this.#dueMs.delete(topic);
      if (this.#isHeard(topic)) continue;
      toldCount += 1;
      this.#tell(topic);
    }
    if (this.#dueMs.size > 0) this.#alarm.set(nowMs + patienceMs);
  }
}
