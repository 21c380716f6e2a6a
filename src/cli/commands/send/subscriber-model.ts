/**
 * Infers from one subscriber's counters whether it refused a message of `plexo send`, and predicts
 * that for later messages.
 */
import type { TypeListener } from "plexo/network";
import type { Misfit } from "../../../inspect/json-check.ts";

/**
 * `partly`: one callback of the subscriber refused the message, and another may have received it.
 */
export type Verdict = "refused" | "partly" | "accepted" | "unknown";

/** Programs report their counters twice a second. */
const countersMs = 600;
/** After this time, a subscriber that has reported nothing is paused or has a backlog. */
const verdictMsMax = 5_000;
/** Limits the waits for verdicts, because each delays the input. */
const waitsMax = 8;

export class SubscriberModel {
  /** False once the subscriber's schema has turned out to be unusable. */
  isChecked = true;
  /** The counters that the subscriber is expected to report after the messages so far. */
  #deliveredCount: number;
  #refusedCount: number;
  /** Schema rules that the subscriber does not enforce, or is not known to enforce. */
  readonly #ignored = new Set<string>();
  /** Earlier verdicts, keyed by the rules that the message violated. */
  readonly #refusals = new Map<string, Verdict>();
  #waitCount = 0;
  /** When, in the current wait, a refusal was first seen. */
  #refusedAtMs: number | undefined;

  constructor({ deliveredCount }: TypeListener, refusedCount: number) {
    this.#deliveredCount = deliveredCount;
    this.#refusedCount = refusedCount;
  }

  /** The schema violations for which the subscriber may refuse a message. */
  relevant(misfits: readonly Misfit[]): readonly Misfit[] {
    return misfits.filter((each) => !this.#ignored.has(ruleOf(each)));
  }

  /**
   * The predicted verdict on a message with these violations; undefined if the caller should wait
   * for one.
   */
  expected(misfits: readonly Misfit[]): Verdict | undefined {
    if (misfits.length === 0) return "accepted";
    return (
      this.#refusals.get(rulesOf(misfits)) ?? (this.#waitCount < waitsMax ? undefined : "unknown")
    );
  }

  /**
   * Call this before sending a message whose verdict is awaited: other senders change the counters
   * too.
   */
  catchUp({ deliveredCount }: TypeListener, refusedCount: number): void {
    this.#deliveredCount = Math.max(this.#deliveredCount, deliveredCount);
    this.#refusedCount = Math.max(this.#refusedCount, refusedCount);
  }

  /** The verdict on the last message, `elapsedMs` after it was sent; undefined if it is too early. */
  verdictBy(
    listener: TypeListener,
    refusedCount: number,
    elapsedMs: number,
    misfits: readonly Misfit[],
  ): Verdict | undefined {
    const isDelivered = listener.deliveredCount > this.#deliveredCount;
    if (refusedCount > this.#refusedCount) {
      // The subscriber may have refused another sender's message.
      const isDoubt = misfits.every((each) => each.isDoubt);
      if (listener.reactantCount === 1 && !isDoubt) return "refused";
      if (isDelivered) return isDoubt ? "unknown" : "partly";
      this.#refusedAtMs ??= elapsedMs;
      return elapsedMs < this.#refusedAtMs + 2 * countersMs ? undefined : "refused";
    }
    // The delivered message may be another sender's, so give a refusal time to arrive.
    if (isDelivered) return elapsedMs < countersMs ? undefined : "accepted";
    return elapsedMs < verdictMsMax ? undefined : "unknown";
  }

  /** Remembers an awaited verdict for later messages with the same violations. */
  learn(misfits: readonly Misfit[], verdict: Verdict): void {
    this.#waitCount += 1;
    this.#refusedAtMs = undefined;
    if (verdict === "accepted") for (const each of misfits) this.#ignored.add(ruleOf(each));
    else this.#refusals.set(rulesOf(misfits), verdict);
  }

  count({ reactantCount }: TypeListener, verdict: Verdict): void {
    if (verdict === "accepted") this.#deliveredCount += reactantCount;
    else this.#refusedCount += 1;
  }
}

/**
 * Identifies the violated rule. Ignores array indexes, because the items of an array usually share
 * their rules.
 */
function ruleOf({ pointer, reason }: Misfit): string {
  return `${pointer.replace(/\/\d+(?=\/|$)/g, "/*")} ${reason}`;
}

function rulesOf(misfits: readonly Misfit[]): string {
  return [...new Set(misfits.map(ruleOf))].join("\n");
}
