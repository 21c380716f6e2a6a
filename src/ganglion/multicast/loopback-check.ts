/**
 * Checks that a node receives its own multicast packets, as it does if multicast works. If they
 * stop coming back, the operating system has dropped the node's group memberships. That happens
 * when an interface loses its address or is removed, even if both return immediately.
 */
import { type ClockTimer, systemClock } from "../../io/clock.ts";

/** Packets come back immediately, if at all. */
const firstCheckMs = 500;

/** The interval between later checks. */
const intervalMs = 2_000;

/** Counts of this node's packets to the control groups. */
export interface OwnTraffic {
  readonly sent: number;
  /** How many packets have come back. */
  readonly received: number;
}

export interface LoopbackCheckOptions {
  readonly traffic: () => OwnTraffic;
  /** Called once if no packet has ever come back. */
  readonly neverReceived: () => void;
  /** Called once if packets stop coming back. */
  readonly stoppedReceiving: () => void;
  /** Called at each later check, so that other checks need no timer. */
  readonly checked?: () => void;
}

export class LoopbackCheck {
  readonly #options: LoopbackCheckOptions;
  #timer: ClockTimer | undefined;

  constructor(options: LoopbackCheckOptions) {
    this.#options = options;
  }

  /** Starts the checks, or restarts them for new sockets. */
  begin(): void {
    this.end();
    // Wait twice: a process that was busy during the first wait has read nothing yet.
    this.#wait(firstCheckMs, () =>
      this.#wait(firstCheckMs, () => {
        const traffic = this.#options.traffic();
        if (traffic.received > 0) this.#scheduleCheck(traffic, false);
        else this.#options.neverReceived();
      }),
    );
  }

  end(): void {
    this.#timer?.cancel();
  }

  /** @param wasSilent Whether nothing had come back at the previous check either. */
  #scheduleCheck(before: OwnTraffic, wasSilent: boolean): void {
    this.#wait(intervalMs, () => {
      const traffic = this.#options.traffic();
      const isSilent = traffic.received === before.received && traffic.sent > before.sent;
      if (isSilent && wasSilent) this.#options.stoppedReceiving();
      else this.#scheduleCheck(traffic, isSilent);
      this.#options.checked?.();
    });
  }

  #wait(delayMs: number, then: () => void): void {
    this.#timer = systemClock.startTimer(delayMs, then);
    this.#timer.unref();
  }
}
