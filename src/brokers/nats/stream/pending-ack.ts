/** Collects the reactants' results for one stream message, which decide between ack and NAK. */
import type { Pairing, Receipt } from "../../../core/delivery.ts";
import { ClosedError, PermanentError } from "../../../util/errors.ts";
import { type Latch, makeLatch } from "../../../util/waiting/latch.ts";
import type { Job } from "./retried-letter.ts";
import { StoredMessage } from "./stored-message.ts";

/**
 * The outcome: processed by all reactants, failed, or returned because this program is stopping.
 */
export type Outcome =
  | { readonly kind: "taken" }
  | { readonly kind: "failed"; readonly cause: unknown; readonly isPermanent: boolean }
  | { readonly kind: "returned" };

export class PendingAck implements Receipt {
  readonly message: Job;
  /** The number of this processing attempt, starting at 1. */
  readonly attempt: number;
  isRecalled = false;
  isShared = false;
  pairing: Pairing | undefined;
  isOnlyForwarded = false;
  /** The highest concurrency of its holders; undefined while none has given one. */
  #concurrency: number | undefined;
  /** How often the server has been told that it is in progress. */
  signalCount = 0;
  /** `due` if the ack should follow at once; undefined if it cannot be deferred. */
  deferral: "allowed" | "due" | undefined;
  /** Asks the holder that has deferred the ack to release it. */
  hurry: (() => void) | undefined;
  readonly #report: (pending: PendingAck, outcome: Outcome) => void;
  /** The reference count. It starts at 1 for the creator. */
  #holders = 1;
  #cause: unknown;
  #hasFailed = false;
  /** True while all failures are permanent. */
  #isPermanent = true;
  #wasReturned = false;
  #end: Latch | undefined;

  constructor(
    message: Job,
    attempt: number,
    report: (pending: PendingAck, outcome: Outcome) => void,
  ) {
    this.message = message;
    this.attempt = attempt;
    this.#report = report;
  }

  /** How many such jobs can run at once. Forwarding takes no slot. */
  get concurrency(): number | undefined {
    return this.#concurrency ?? (this.isOnlyForwarded ? Number.POSITIVE_INFINITY : undefined);
  }

  get hasEnded(): boolean {
    return this.#holders === 0;
  }

  /** Resolves once the outcome is reported. Call it before the last `release`. */
  ended(): Promise<void> {
    this.#end ??= makeLatch();
    return this.#end.opened;
  }

  hold(concurrency?: number): void {
    this.#holders += 1;
    if (concurrency !== undefined)
      this.#concurrency = Math.max(this.#concurrency ?? 0, concurrency);
  }

  defer(onDue: () => void): number | undefined {
    if (this.deferral === undefined || !(this.message instanceof StoredMessage)) return undefined;
    this.hold(Number.MAX_SAFE_INTEGER);
    this.hurry = onDue;
    if (this.deferral === "due") onDue();
    return this.message.info.timestampNanos / 1e6;
  }

  release(): void {
    this.#holders -= 1;
    if (this.#holders > 0) return;
    const isPermanent = this.#isPermanent;
    if (this.#hasFailed) this.#report(this, { kind: "failed", cause: this.#cause, isPermanent });
    else this.#report(this, { kind: this.#wasReturned ? "returned" : "taken" });
    this.#end?.open();
  }

  /**
   * Records the first failure. A `ClosedError` (the reactant has ended) returns the message
   * instead.
   */
  failed(cause: unknown, isPermanent: boolean = cause instanceof PermanentError): void {
    if (cause instanceof ClosedError) {
      this.#wasReturned = true;
      return;
    }
    if (!this.#hasFailed) this.#cause = cause;
    this.#hasFailed = true;
    this.#isPermanent &&= isPermanent;
  }
}
