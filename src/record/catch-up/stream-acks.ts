/** Acknowledges the messages of a stream once they are on the disk, and recognizes redeliveries. */
import type { Receipt } from "../../core/delivery.ts";
import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { ClosedError } from "../../util/errors.ts";
import type { EarlierRuns } from "./earlier-runs.ts";

/** Of the end of each part. A run leaves at most its stream's `inFlightMax` unacknowledged. */
const rememberedMax = 10_000;

export class StreamAcks {
  readonly #flushLog: () => Promise<void>;
  /** The stream limits their number. */
  #held: Receipt[] = [];
  /** The last stream messages of earlier parts. */
  readonly #earlier: Set<string>[] = [];
  #flushed: Promise<void> = Promise.resolve();
  #isFlushPlanned = false;

  /** @param flushLog Resolves when the disk has all messages that have arrived. */
  constructor(flushLog: () => Promise<void>) {
    this.#flushLog = flushLog;
  }

  /** @returns As `Receipt.defer`. */
  defer(receipt: Receipt): number | undefined {
    const storedAtMs = receipt.defer?.(() => void this.flush());
    if (storedAtMs !== undefined) this.#held.push(receipt);
    return storedAtMs;
  }

  /** Acknowledges the messages so far, or returns them to the stream if the log ends without them. */
  flush(): Promise<void> {
    if (this.#isFlushPlanned) return this.#flushed;
    this.#isFlushPlanned = true;
    this.#flushed = this.#flushed.then(async () => {
      // The messages of one event-loop tick share a flush.
      await nextImmediate();
      this.#isFlushPlanned = false;
      const receipts = this.#held;
      this.#held = [];
      if (receipts.length === 0) return;
      await this.#flushLog().catch((cause: unknown) => {
        const error = new ClosedError("the log has stopped", { cause });
        for (const receipt of receipts) receipt.failed(error);
      });
      for (const receipt of receipts) receipt.release();
    });
    return this.#flushed;
  }

  /** A run may have ended between a write and its ack. */
  restore(runs: EarlierRuns): Promise<void> {
    return runs.readTails(() => {
      const ids = new Set<string>();
      this.#earlier.push(ids);
      return (event) => {
        if (event.kind === "message" && event.storedAtMs !== undefined)
          evictOldest(ids.add(idOf(event)), rememberedMax);
      };
    });
  }

  wasLoggedEarlier(event: MessageEvent): boolean {
    const id = idOf(event);
    return this.#earlier.some((ids) => ids.has(id));
  }
}

/** The time has fractions of a microsecond, so it also tells the messages without an id apart. */
function idOf({ storedAtMs, topic, sequence }: MessageEvent): string {
  return `${storedAtMs} ${sequence} ${topic}`;
}
