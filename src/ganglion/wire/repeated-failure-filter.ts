/** Reports consecutive equal connection failures for one address only once. */
import type { PeerAddress } from "../../io/address.ts";
import type { CloseReason } from "../../io/connection.ts";

type Report = (cause: NonNullable<CloseReason>, place?: PeerAddress) => void;

export class RepeatedFailureFilter {
  readonly #report: Report;
  #reported: string | undefined;

  constructor(report: Report) {
    this.#report = report;
  }

  /**
   * Reports that a connection broke or could not be established, unless the failure is a repeat.
   * @param place The address of the peer, if the cause does not name it.
   */
  report(cause: NonNullable<CloseReason>, place?: PeerAddress): void {
    const { address: _address, retryMs: _retryMs, ...facts } = cause.details;
    const failure = `${cause.code} ${JSON.stringify(facts)}`;
    if (failure === this.#reported) return;
    this.#reported = failure;
    this.#report(cause, place);
  }

  /** Call when a connection succeeds, so that the next failure is always reported. */
  reset(): void {
    this.#reported = undefined;
  }
}
