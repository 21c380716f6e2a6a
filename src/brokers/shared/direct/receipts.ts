/**
 * Checks that a queue group relays. The member that gets the copy of a direct request sends its
 * target a receipt. If that is missing, the group has a member that would swallow plain messages: a
 * paused replica, or another service.
 */

/** Receipts are sent at each tick, so this allows a member to be late by three. */
const waitTicks = 4;
const entriesMax = 100_000;

export class ReceiptAudit {
  /** By sequence number, oldest first: requests minus receipts. Either may arrive first. */
  readonly #open = new Map<number, { balance: number; readonly tick: number }>();
  #tick = 0;

  requested(sequence: number): void {
    this.#add(sequence, 1);
  }

  confirmed(sequence: number): void {
    this.#add(sequence, -1);
  }

  /** @returns False if a request has had no receipt, or several, as between bridged brokers. */
  tick(): boolean {
    this.#tick += 1;
    const sizeBefore = this.#open.size;
    for (const [sequence, { tick }] of this.#open) {
      if (this.#tick - tick <= waitTicks) break;
      this.#open.delete(sequence);
    }
    return this.#open.size === sizeBefore;
  }

  #add(sequence: number, change: 1 | -1): void {
    const entry = this.#open.get(sequence) ?? { balance: 0, tick: this.#tick };
    entry.balance += change;
    if (entry.balance === 0) this.#open.delete(sequence);
    // Beyond the limit, the entry's counterpart fails the audit.
    else if (this.#open.size < entriesMax) this.#open.set(sequence, entry);
  }
}
