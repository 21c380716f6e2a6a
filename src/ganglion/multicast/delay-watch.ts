/**
 * Finds out why the messages of a send queue wait for seconds, although `bitsPerSecond` would let
 * them go. It follows one queued message at a time, and needs no timer.
 */

import type { RateUsage } from "../../protocol/epgm/rate-limit.ts";

/** A message that has waited this long is late. */
const lateMs = 2_500;
/** The most that counts between two checks, so that one pause of the process is no busy loop. */
const stepMsMax = 500;
/** The shares of the rate that make a cause. Late timers alone leave some of the rate unsent. */
const shareMin = { withheld: 0.25, unsent: 0.5 } as const;

export type DelayCause =
  | { readonly kind: "event-loop" }
  | { readonly kind: "receiver"; readonly address: string };

/** The wait of the message that was last in the queue when the sample began. */
interface Sample {
  readonly usage: RateUsage;
  readonly takenBytesBefore: number;
  readonly withheldBytesBefore: number;
  checkedMs: number;
  waitedMs: number;
  /** Its position in the queue, from 1. */
  position: number;
}

export class DelayWatch {
  #sample: Sample | undefined;

  /**
   * Call when a message is offered to a queue that already holds `depth` messages, at least one.
   * @param usage The live counts of the channel that empties the queue.
   * @returns The cause, if a message is late and `bitsPerSecond` does not explain that.
   */
  check(depth: number, usage: RateUsage, nowMs: number): DelayCause | undefined {
    const sample = this.#sample;
    if (sample?.usage !== usage) {
      this.#sample = {
        usage,
        takenBytesBefore: usage.takenBytes,
        withheldBytesBefore: usage.withheldBytes,
        checkedMs: nowMs,
        waitedMs: 0,
        position: depth,
      };
      return undefined;
    }
    sample.waitedMs += Math.min(nowMs - sample.checkedMs, stepMsMax);
    sample.checkedMs = nowMs;
    return sample.waitedMs < lateMs ? undefined : causeOf(sample);
  }

  /** Call when the first message of the queue is sent. */
  sent(): void {
    if (this.#sample === undefined) return;
    this.#sample.position -= 1;
    if (this.#sample.position === 0) this.#sample = undefined;
  }

  /** Call when the queue drops a message, which has an incident of its own. */
  dropped(): void {
    this.#sample = undefined;
  }
}

/** Bytes that were allowed and not sent were either withheld for a receiver, or left unused. */
function causeOf(sample: Sample): DelayCause | undefined {
  const { bitsPerSecondMax, takenBytes, withheldBytes, slowestReceiver } = sample.usage;
  const allowedBytes = (bitsPerSecondMax * sample.waitedMs) / 8_000;
  const unsentBytes = allowedBytes - (takenBytes - sample.takenBytesBefore);
  const withheldSinceBytes = withheldBytes - sample.withheldBytesBefore;
  const unusedBytes = unsentBytes - withheldSinceBytes;
  if (slowestReceiver !== undefined && withheldSinceBytes > unusedBytes) {
    const isSlowed = withheldSinceBytes >= allowedBytes * shareMin.withheld;
    return isSlowed ? { kind: "receiver", address: slowestReceiver } : undefined;
  }
  return unsentBytes >= allowedBytes * shareMin.unsent ? { kind: "event-loop" } : undefined;
}
