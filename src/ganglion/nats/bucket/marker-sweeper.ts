/**
 * Removes old delete markers, which would otherwise accumulate when keys never repeat.
 *
 * A topic keeps its newest markers, and all recent ones, so that slow watchers still see them. It
 * always keeps the marker of the empty key, which hides the last message in the stream.
 */
import { StoreError } from "../../../errors.ts";
import { systemClock } from "../../../io/clock.ts";
import { tokenOf } from "../../../protocol/nats-bucket.ts";
import { type Bucket, isRefusal } from "./bucket.ts";
import { isMarker, type StoredMessage } from "./entry.ts";
import { BucketReader } from "./reader.ts";

export interface MarkerRetention {
  /** How many markers of a topic stay, however old they are. */
  readonly count: number;
  /** How long every marker stays. Also the least time between two sweeps of a topic. */
  readonly ageMs: number;
}

export const markerRetention: MarkerRetention = { count: 1_000, ageMs: 10 * 60_000 };

type Marker = Pick<StoredMessage, "subject" | "sequence" | "storedAtMs">;

/** How many markers one sweep collects. */
const markersMax = 1_000_000;
/** How many purge requests await a reply at once. */
const purgesMax = 16;

export class MarkerSweeper {
  readonly #bucket: Bucket;
  readonly #retention: MarkerRetention;
  /** When each topic was last swept. One entry for each kept type that this program withdraws. */
  readonly #sweptMs = new Map<string, number>();
  /** The sweeps run one after another. */
  #last: Promise<void> = Promise.resolve();
  /** Counts interruptions. A sweep ends when this changes. */
  #epoch = 0;
  #abortReading = (): void => {};

  constructor(bucket: Bucket, retention: MarkerRetention) {
    this.#bucket = bucket;
    this.#retention = retention;
  }

  /** Resolves when the sweeps that have been requested are over. Never rejects. */
  get idle(): Promise<void> {
    return this.#last;
  }

  markerStored(topic: string): void {
    const nowMs = systemClock.nowMs();
    const sweptMs = this.#sweptMs.get(topic) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - sweptMs < this.#retention.ageMs) return;
    this.#sweptMs.set(topic, nowMs);
    this.#last = this.#last.then(() => this.#sweep(topic).catch((why) => this.#failed(topic, why)));
  }

  /** Ends the current sweep, because its sequence numbers may now be those of another bucket. */
  interrupt(): void {
    this.#epoch += 1;
    this.#abortReading();
  }

  async #sweep(topic: string): Promise<void> {
    if (!this.#bucket.isUsable) return;
    const epoch = this.#epoch;
    const { manager, name } = await this.#bucket.open();
    // Reading all entries is pointless if the whole bucket has few.
    const { state } = await manager.streams.info(name);
    if (state.messages <= this.#retention.count || epoch !== this.#epoch) return;
    const markers = await this.#findOld(topic);
    for (let at = 0; at < markers.length && epoch === this.#epoch; at += purgesMax) {
      // The sequence number protects a value that has replaced the marker meanwhile.
      const purges = markers.slice(at, at + purgesMax).map(({ subject, sequence }) => {
        return manager.streams.purge(name, { filter: subject, seq: sequence + 1 });
      });
      await Promise.all(purges);
    }
  }

  #findOld(topic: string): Promise<readonly Marker[]> {
    const { count, ageMs } = this.#retention;
    const markers: Marker[] = [];
    // By the server's clock, like the times of the markers.
    let nowMs = 0;
    return new Promise((resolve, reject) => {
      const finish = (old: readonly Marker[]): void => {
        reader.close();
        this.#abortReading = () => {};
        resolve(old);
      };
      const reader = new BucketReader(this.#bucket, topic, "headers", {
        entry: (token, { subject, sequence, storedAtMs, headers }) => {
          nowMs = storedAtMs;
          const isWanted = isMarker(headers) && token !== tokenOf("");
          if (isWanted && markers.length < markersMax) {
            markers.push({ subject, sequence, storedAtMs });
          }
        },
        caughtUp: () => {
          const older = markers.slice(0, Math.max(0, markers.length - count));
          finish(older.filter(({ storedAtMs }) => nowMs - storedAtMs >= ageMs));
        },
        failed: reject,
      });
      this.#abortReading = () => finish([]);
    });
  }

  /** The next sweep tries again. */
  #failed(topic: string, cause: unknown): void {
    if (!isRefusal(cause) || cause instanceof StoreError) return;
    const error = this.#bucket.errorOf(`keeps the old delete markers of ${topic}`, cause, topic);
    this.#bucket.report(`sweep ${topic}`, error, topic);
  }
}
