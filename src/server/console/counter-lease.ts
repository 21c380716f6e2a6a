/** Asks the programs for their counters only while a page is open. */
import type { Network } from "plexo/network";

/** An open page calls the server several times within this time. */
const leaseMs = 10_000;

export class CounterLease {
  readonly #network: Network;
  #timer: NodeJS.Timeout | undefined;
  #counted: Promise<unknown> | undefined;

  constructor(network: Network) {
    this.#network = network;
  }

  /** Call it for each call of a page. Resolves when the counters are current. */
  async renew(): Promise<void> {
    if (this.#timer === undefined) {
      this.#network.setCounting(true);
      this.#counted = this.#network.counted();
    }
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.close(), leaseMs).unref();
    await this.#counted;
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#network.setCounting(false);
  }
}
