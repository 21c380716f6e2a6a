/**
 * An alarm for peer timeouts, which lets pending input be read before it fires.
 *
 * After a long computation, timers run before the bytes that arrived meanwhile are read, so an
 * active peer would seem silent. This alarm therefore fires one event-loop tick later. By then the
 * deadline may have moved, so the callback must check the clock.
 */
import { Alarm } from "./alarm.ts";
import type { Clock } from "./clock.ts";

export class DeferredAlarm {
  readonly #alarm: Alarm;
  #immediate: NodeJS.Immediate | undefined;

  constructor(clock: Clock, callback: () => void) {
    this.#alarm = new Alarm(clock, () => {
      this.#immediate ??= setImmediate(() => {
        this.#immediate = undefined;
        callback();
      });
    });
  }

  /** As `Alarm.set`. */
  set(deadlineMs: number | undefined): void {
    this.#alarm.set(deadlineMs);
    if (deadlineMs !== undefined) return;
    clearImmediate(this.#immediate);
    this.#immediate = undefined;
  }

  /** Keeps the process alive until the alarm fires; the default. */
  ref(): void {
    this.#alarm.ref();
  }

  unref(): void {
    this.#alarm.unref();
  }
}
