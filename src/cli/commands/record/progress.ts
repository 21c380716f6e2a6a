/** Counts what `plexo record` receives, for its status line and its summary. */
import type { MonitorEvent, RecorderStatus } from "plexo/record";
import { bytesText } from "../../output/quantity.ts";

export class Progress {
  messageCount = 0;
  /** By reason. */
  readonly #losses = new Map<string, number>();
  readonly #startMs = performance.now();
  #before = { messageCount: 0, timeMs: this.#startMs };

  add(event: MonitorEvent): void {
    if (event.kind === "message") this.messageCount += 1;
    else if (event.kind === "loss") {
      this.#losses.set(event.reason, (this.#losses.get(event.reason) ?? 0) + event.count);
    }
  }

  /** With the rate since the last call. */
  line({ byteCount, partCount }: RecorderStatus): string {
    const now = { messageCount: this.messageCount, timeMs: performance.now() };
    const count = now.messageCount - this.#before.messageCount;
    const rate = (1_000 * count) / (now.timeMs - this.#before.timeMs);
    this.#before = now;
    const parts = partCount > 1 ? ` in ${partCount} parts` : "";
    return [
      this.#elapsed(),
      counted(now.messageCount, "message"),
      `${whole(rate)}/s`,
      `${whole(this.#lostCount())} lost`,
      bytesText(byteCount) + parts,
    ].join("  ");
  }

  summary(status: RecorderStatus, path: string): string {
    const { messageCount, lostCount, byteCount, partCount } = status;
    // Only the recorder knows what its disk has cost.
    if (lostCount > this.#lostCount()) this.#losses.set("disk-full", lostCount - this.#lostCount());
    const files = partCount > 1 ? `${partCount} parts of ${path}` : path;
    const recorded = `recorded ${counted(messageCount, "message")} in ${this.#elapsed()}`;
    return `${recorded} to ${files} (${bytesText(byteCount)}); ${this.losses()}`;
  }

  losses(): string {
    if (this.#losses.size === 0) return "none lost";
    const reasons = [...this.#losses].map(([reason, count]) => `${whole(count)} ${reason}`);
    return `${whole(this.#lostCount())} lost (${reasons.join(", ")})`;
  }

  #lostCount(): number {
    return [...this.#losses.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Such as `1:05:09`. */
  #elapsed(): string {
    const seconds = Math.round((performance.now() - this.#startMs) / 1_000);
    const twoDigits = (value: number): string => String(Math.floor(value) % 60).padStart(2, "0");
    return `${Math.floor(seconds / 3_600)}:${twoDigits(seconds / 60)}:${twoDigits(seconds)}`;
  }
}

function whole(count: number): string {
  return Math.round(count).toLocaleString("en");
}

function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? "" : "s"}`;
}
