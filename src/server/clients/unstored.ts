/** The messages of a session that wait for a stream. No `ack` covers them, so their client still holds them. */
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";

/** @param cause Why a stream has refused the message; undefined if all streams have stored it. */
export type StreamReplied = (seq: number, cause?: unknown) => void;

export class Unstored {
  /** Belongs to the session's last connection. It calls `delete`, unless the client must repeat the message. */
  replied: StreamReplied;
  /** By `seq`, oldest first: how many streams have not stored the message. */
  readonly #streamCounts = new Map<number, number>();
  #emptied: Latch | undefined;

  constructor(replied: StreamReplied) {
    this.replied = replied;
  }

  get oldestSeq(): number | undefined {
    return this.#streamCounts.keys().next().value;
  }

  get isEmpty(): boolean {
    return this.#streamCounts.size === 0;
  }

  emptied(): Promise<void> {
    this.#emptied ??= makeLatch();
    return this.#emptied.opened;
  }

  /** Call it for each stream that has taken the message. */
  add(seq: number, stored: Promise<void>): void {
    const counts = this.#streamCounts;
    counts.set(seq, (counts.get(seq) ?? 0) + 1);
    const end = (cause?: unknown): void => {
      const count = counts.get(seq);
      if (count === undefined) return;
      if (cause === undefined && count > 1) counts.set(seq, count - 1);
      else this.replied(seq, cause);
    };
    stored.then(end, end);
  }

  delete(seq: number): void {
    this.#streamCounts.delete(seq);
    if (this.isEmpty) this.#emptied?.open();
  }
}
