/** Tally: counts the messages that a member has received from each sender, by type and phase. */
import type { Numbered, Row } from "./plan.ts";

interface Arrived {
  next: number;
  skipped: number;
}

const shownMax = 5;

export class Tally {
  readonly #fault: (message: string) => void;
  readonly #rows = new Map<string, Arrived>();

  /** @param fault Called for a message that arrives twice, or after a later one. */
  constructor(fault: (message: string) => void) {
    this.#fault = fault;
  }

  take(type: string, { phase, sender, index }: Numbered): void {
    const row = this.#row({ type, sender, phase });
    if (index < row.next) this.#fault(`${phase}: ${index} of ${type} of ${sender} came after more`);
    row.skipped += Math.max(0, index - row.next);
    row.next = Math.max(row.next, index + 1);
  }

  /** Describes the missing messages of these rows; empty if there are none. */
  missing(phase: string, rows: readonly Row[]): string {
    const missing = rows.flatMap(({ sender, type, count }) => {
      const { next, skipped } = this.#row({ type, sender, phase });
      if (next === count && skipped === 0) return [];
      return [`${type} of ${sender}: ${next} of ${count}, ${skipped} skipped`];
    });
    const more = missing.length - shownMax;
    return [...missing.slice(0, shownMax), ...(more > 0 ? [`${more} more`] : [])].join("; ");
  }

  #row({ type, sender, phase }: { type: string; sender: string; phase: string }): Arrived {
    const key = `${phase} ${sender} ${type}`;
    let row = this.#rows.get(key);
    if (row === undefined) {
      row = { next: 0, skipped: 0 };
      this.#rows.set(key, row);
    }
    return row;
  }
}
