/** Merges what happened to one key within one interval into a row. */
import type { Cell, Row } from "./row.ts";

export class IntervalRow {
  sender: string | null = null;
  messageCount = 0;
  undecodedCount = 0;
  lostCount = 0;
  /** The last change of freshness. */
  status: string | undefined;
  readonly #cells: Cell[] = [];
  /** For each column, how many numbers its mean covers. */
  readonly #numberCounts: number[] = [];
  #hasMessages = false;

  /** A snapshot may be hours old, so its value shows only if the interval has no other. */
  add(cells: readonly (Cell | undefined)[], isSnapshot: boolean): void {
    if (this.#hasMessages && isSnapshot) return;
    if (!this.#hasMessages) {
      this.#cells.length = 0;
      this.#numberCounts.length = 0;
      this.messageCount = 0;
      this.#hasMessages = !isSnapshot;
    }
    this.messageCount += 1;
    for (const [column, cell] of cells.entries()) {
      if (cell === undefined) continue;
      const count = this.#numberCounts[column] ?? 0;
      if (typeof cell === "number") {
        const mean = count === 0 ? cell : Number(this.#cells[column]);
        // Unlike a sum, this neither overflows nor changes a constant value.
        this.#cells[column] = mean + (cell / (count + 1) - mean / (count + 1));
        this.#numberCounts[column] = count + 1;
      } else if (count === 0) {
        this.#cells[column] = cell;
      }
    }
  }

  toRow(clockMs: number, offsetMs: number, key: string | null): Row {
    const notes = [
      this.status,
      this.undecodedCount > 0 ? `${this.undecodedCount} not decoded` : undefined,
      this.lostCount > 0 ? `${this.lostCount} lost` : undefined,
    ];
    const note = notes.filter((each) => each !== undefined).join(", ") || null;
    // The last digits of a mean are rounding errors.
    const cells = this.#cells.map((cell, column) =>
      typeof cell === "number" && (this.#numberCounts[column] ?? 0) > 1
        ? Number(cell.toPrecision(15))
        : cell,
    );
    return [clockMs, offsetMs, key, this.sender, this.messageCount, note, cells];
  }
}
