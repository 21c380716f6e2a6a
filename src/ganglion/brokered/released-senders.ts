/**
 * Decides when a routine renewal must take the common control subject, which every program with the
 * topic hears. Senders and bridges of plexo 0.4 and earlier listen only there.
 *
 * They broadcast their heartbeats, so all subscribers learn of them as soon as one has subscribed.
 * While none is known, it is therefore enough that the subscriber with the lowest name looks for them.
 *
 * A subscriber that hears such a heartbeat renews there for the next 30 s. A new subscription
 * always takes the common subject, because its result must include those senders.
 */
import type { KeptMessage } from "../../protocol/kept/control-messages.ts";
import { leaseMs, renewalMs } from "../../protocol/kept/peer-table.ts";

export class ReleasedSenders {
  readonly #name: string;
  /** Until this time, a released sender or bridge counts as present. */
  #presentUntilMs: number = Number.NEGATIVE_INFINITY;
  /** A subscriber with a lower name that looks for them, and when it has failed to do so again. */
  #scout: { readonly name: string; readonly untilMs: number } | undefined;
  #lookedMs: number = Number.NEGATIVE_INFINITY;

  /** @param name The name of this program on the broker. */
  constructor(name: string) {
    this.#name = name;
  }

  /** Takes a message that another program has sent on the common subject. */
  heard(message: KeptMessage, peer: string, nowMs: number): void {
    if (message.kind === "beat" && !message.seeks && !message.isForAll) {
      this.#presentUntilMs = nowMs + leaseMs + message.intervalMs;
    } else if (message.kind === "follow" && peer < this.#name) {
      if (message.leaseMs > 0) this.#scout = { name: peer, untilMs: nowMs + 1.2 * renewalMs };
      else if (this.#scout?.name === peer) this.#scout = undefined;
    }
  }

  /** Whether a `follow` for all must take the common subject. If so, it counts as sent. */
  needsCommonSubject(isRoutine: boolean, nowMs: number): boolean {
    const hasScout = this.#scout !== undefined && nowMs < this.#scout.untilMs;
    const mustLook = !hasScout && nowMs >= this.#lookedMs + renewalMs / 2;
    if (isRoutine && !mustLook && nowMs >= this.#presentUntilMs) return false;
    this.#lookedMs = nowMs;
    return true;
  }
}
