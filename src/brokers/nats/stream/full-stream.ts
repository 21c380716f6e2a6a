/** Explains why a full stream refuses messages, and reports a stream that stays full. */
import { systemClock } from "../../../io/clock.ts";
import { TransportError } from "../../../util/errors.ts";
import type { Backlog, StreamProvisioner } from "./provisioner.ts";

/** A shorter wait for room is ordinary backpressure. */
const stalledMs = 3_000;
const namedConsumersMax = 3;

export class FullStream {
  readonly #provisioner: StreamProvisioner;
  readonly #failed: (what: string, cause: unknown) => void;
  /** The first refusal since a message last settled. */
  #refusal: { readonly why: string; readonly atMs: number; isReported: boolean } | undefined;
  #backlogs: readonly Backlog[] = [];
  #nextLookupMs = Number.NEGATIVE_INFINITY;

  constructor(provisioner: StreamProvisioner, failed: (what: string, cause: unknown) => void) {
    this.#provisioner = provisioner;
    this.#failed = failed;
  }

  /** Undefined unless the stream is full. */
  get error(): TransportError | undefined {
    if (this.#refusal === undefined) return undefined;
    const { name } = this.#provisioner.identity;
    const holders = this.#backlogs
      .slice(0, namedConsumersMax)
      .map(({ consumer, count }) => `${count} for the consumer ${consumer}`);
    const remedy =
      holders.length === 0
        ? "raise its limits, or remove messages"
        : `it retains unprocessed messages: ${holders.join(", ")}. Run the service, or remove ` +
          `a consumer that is no longer used: nats consumer rm ${name} CONSUMER`;
    return new TransportError(`the stream ${name} is full (${this.#refusal.why}); ${remedy}`, {
      details: { stream: name },
    });
  }

  /** Called when a message no longer waits. */
  settled(): void {
    this.#refusal = undefined;
  }

  /** Called for each attempt that finds the stream full. Never rejects. */
  async refused(why: string): Promise<void> {
    const nowMs = systemClock.nowMs();
    const refusal = (this.#refusal ??= { why, atMs: nowMs, isReported: false });
    if (refusal.isReported || nowMs < this.#nextLookupMs) return;
    this.#nextLookupMs = nowMs + stalledMs;
    const isStalled = nowMs >= refusal.atMs + stalledMs;
    refusal.isReported = isStalled;
    this.#backlogs = await this.#provisioner.findBacklogs();
    if (isStalled && refusal === this.#refusal) this.#failed("publishing has stopped", this.error);
  }
}
