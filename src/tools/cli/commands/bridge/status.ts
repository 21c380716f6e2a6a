/** What each transport of a bridge receives, sends and drops. */
import type { Counts, Ganglion } from "plexo";
import { onOneLine } from "../../../../util/text/one-line.ts";
import { countText } from "../../output/quantity.ts";

export class BridgeStatus {
  readonly #ganglia: readonly Ganglion[];
  readonly #names: readonly string[];
  #before: readonly Counts[];
  #beforeMs = performance.now();

  constructor(ganglia: readonly Ganglion[], names: readonly string[]) {
    this.#ganglia = ganglia;
    const width = Math.max(...names.map(({ length }) => length));
    this.#names = names.map((name) => onOneLine(name).padEnd(width));
    this.#before = this.#counts();
  }

  #counts(): readonly Counts[] {
    return this.#ganglia.map((ganglion) => ganglion.stats());
  }

  /** A line for each transport, with the rates since the last call. */
  lines(): string[] {
    const [counts, nowMs] = [this.#counts(), performance.now()];
    const lines = counts.map((now, index) => {
      const rate = (what: "received" | "sent"): string => {
        const count = now[what] - (this.#before[index]?.[what] ?? 0);
        return countText((1_000 * count) / (nowMs - this.#beforeMs)).padStart(7);
      };
      const rates = `in ${rate("received")}/s  out ${rate("sent")}/s`;
      return `${this.#names[index]}  ${rates}  queued ${now.queueDepth}  ${droppedText(now)}`;
    });
    [this.#before, this.#beforeMs] = [counts, nowMs];
    return lines;
  }

  /** A line for each transport, with the counts since the start. */
  totals(): string[] {
    return this.#counts().map((counts, index) => {
      const name = this.#names[index]?.trimEnd();
      return `${name}: received ${counts.received}, sent ${counts.sent}, ${droppedText(counts)}`;
    });
  }
}

function droppedText({ dropped }: Counts): string {
  const reasons = Object.entries(dropped).map(([reason, count]) => `${count} ${reason}`);
  return `dropped ${reasons.join(", ") || 0}`;
}
