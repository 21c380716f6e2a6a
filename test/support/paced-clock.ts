/**
 * A clock for tests whose programs all run in the test's process.
 *
 * On a broker, plexo concludes from a short silence that all have replied, or that a handler hangs. A busy
 * machine causes such a silence too. This clock follows real time, but only by one step for each round
 * trip. It therefore stands still while this process or the broker is stalled.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { onTestFinished } from "vitest";
import { Alarm } from "../../src/io/alarm.ts";
import { type Clock, systemClock } from "../../src/io/clock.ts";

const stepMs = 40;

/**
 * Paces `performance.now` and the timers of `systemClock`, until the test ends.
 * Call it once, before the programs start.
 * @param roundTrip Resolves when the broker has replied. Omit it if there is no broker.
 */
export function paceClock(roundTrip?: () => Promise<unknown>): void {
  const real = { ...systemClock };
  const realNowMs = performance.now.bind(performance);
  let skippedMs = 0;
  let limitMs = realNowMs() + stepMs;
  performance.now = () => Math.min(realNowMs() - skippedMs, limitMs);
  systemClock.startTimer = punctualTimersOf(real);

  const ending = new AbortController();
  const advance = async (): Promise<void> => {
    while (!ending.signal.aborted) {
      await Promise.all([sleep(stepMs / 2), roundTrip?.()]);
      const realMs = realNowMs();
      skippedMs = Math.max(skippedMs, realMs - limitMs);
      limitMs = realMs - skippedMs + stepMs;
    }
  };
  const advancing = advance();
  onTestFinished(() => {
    ending.abort();
    Reflect.deleteProperty(performance, "now");
    Object.assign(systemClock, real);
    return advancing;
  });
}

/** Timers that fire only when the clock has reached their time. */
function punctualTimersOf(clock: Clock): Clock["startTimer"] {
  return (delayMs, callback) => {
    const alarm = new Alarm(clock, callback);
    alarm.set(clock.nowMs() + delayMs);
    return {
      cancel: () => alarm.set(undefined),
      ref: () => alarm.ref(),
      unref: () => alarm.unref(),
    };
  };
}
