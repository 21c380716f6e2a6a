/** Collects the reactants' results for one stream message, which decide between ack and NAK. */
import type { JsMsg } from "@nats-io/jetstream";
import type { Receipt } from "../../../core/delivery.ts";
import { ClosedError } from "../../../util/errors.ts";
import { type Latch, makeLatch } from "../../../util/waiting/latch.ts";

/**
 * The outcome: processed by all reactants, failed, or returned because this program is stopping.
 */
export type Outcome =
  | { readonly kind: "taken" }
  | { readonly kind: "failed"; readonly cause: unknown }
  | { readonly kind: "returned" };

export class PendingAck implements Receipt {
  readonly message: JsMsg;
  /** The number of this processing attempt, starting at 1. */
  readonly attempt: number;
  isRecalled = false;
  readonly #report: (pending: PendingAck, outcome: Outcome) => void;
  /** The reference count. It starts at 1 for the creator. */
  #holders = 1;
  #cause: unknown;
  #hasFailed = false;
  #wasReturned = false;
  #end: Latch | undefined;

  constructor(
    message: JsMsg,
    attempt: number,
    report: (pending: PendingAck, outcome: Outcome) => void,
  ) {
    this.message = message;
    this.attempt = attempt;
    this.#report = report;
  }

  /** Resolves once the outcome is reported. Call it before the last `release`. */
  ended(): Promise<void> {
    this.#end ??= makeLatch();
    return this.#end.opened;
  }

  hold(): void {
    this.#holders += 1;
  }

  release(): void {
    this.#holders -= 1;
    if (this.#holders > 0) return;
    if (this.#hasFailed) this.#report(this, { kind: "failed", cause: this.#cause });
    else this.#report(this, { kind: this.#wasReturned ? "returned" : "taken" });
    this.#end?.open();
  }

  /**
   * Records the first failure. A `ClosedError` (the reactant has ended) returns the message
   * instead.
   */
  failed(cause: unknown): void {
    if (cause instanceof ClosedError) {
      this.#wasReturned = true;
    } else if (!this.#hasFailed) {
      this.#hasFailed = true;
      this.#cause = cause;
    }
  }
}
