/**
 * Tracks a consumer's position, so that it can resume there if the server loses the consumer.
 *
 * The position is the ack floor of the whole service, not the last message received: a received
 * message may still fail, or wait for a retry.
 */
import type { ConsumerInfo } from "@nats-io/jetstream";
import type { StartPolicy } from "./options.ts";

type PositionInfo = Pick<
  ConsumerInfo,
  "ack_floor" | "delivered" | "num_pending" | "num_ack_pending" | "created" | "config"
>;

export class ConsumerPosition {
  #info: PositionInfo | undefined;
  /**
   * All messages before this sequence number are processed; undefined until the server reports it.
   */
  #next: number | undefined;

  /** The server's latest report. */
  get info(): PositionInfo | undefined {
    return this.#info;
  }

  /** Updates the position from the server's consumer info. */
  update(info: PositionInfo): void {
    this.#info = info;
    const { ack_floor: processed, delivered, num_ack_pending: pendingCount } = info;
    // Until the first ack, nats-server 2.9 reports an ack floor of 0, wherever the consumer
    // started.
    if (pendingCount > 0 && processed.stream_seq === 0) return;
    const last = pendingCount > 0 ? processed.stream_seq : delivered.stream_seq;
    this.#next = Math.max(this.#next ?? 0, last + 1);
  }

  /** Resets to the first message, because the stream was replaced. */
  restart(): void {
    this.#next = 1;
  }

  /** Where to resume; undefined if there never was a consumer, so that the options decide. */
  get start(): StartPolicy | undefined {
    if (this.#next !== undefined) {
      return { deliver_policy: "by_start_sequence", opt_start_seq: this.#next };
    }
    if (this.#info === undefined) return undefined;
    const { config, created } = this.#info;
    const { deliver_policy, opt_start_seq, opt_start_time } = config;
    if (opt_start_seq !== undefined) return { deliver_policy, opt_start_seq };
    if (opt_start_time !== undefined) return { deliver_policy, opt_start_time };
    // Redeliver too much rather than too little: newer messages may have followed what was the last
    // message of a type.
    return config.deliver_policy === "new"
      ? { deliver_policy: "by_start_time", opt_start_time: created }
      : { deliver_policy: "all" };
  }
}
