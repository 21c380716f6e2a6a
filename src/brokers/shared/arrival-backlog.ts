/**
 * The backlog of one topic at a broker's client. It does not count the jobs that this program has
 * published for its own group against the limit, because their sender waits for them instead.
 */
import { audiences } from "../../core/delivery.ts";
import { Backlog, type BacklogOptions } from "../../ganglion/wire/backlog.ts";
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Arrival } from "./marks.ts";

export class ArrivalBacklog extends Backlog<Arrival> {
  readonly #overflowed: (arrival: Arrival) => void;
  readonly #limit: number;
  #ownCount = 0;
  #ownDelivered: Latch | undefined;

  constructor({ limit, ...options }: BacklogOptions<Arrival> & { readonly limit: number }) {
    super({
      ...options,
      limit: Number.POSITIVE_INFINITY,
      deliver: (arrival) => options.deliver(this.#leaving(arrival)),
      overflowed: (arrival) => options.overflowed(this.#leaving(arrival)),
    });
    this.#overflowed = options.overflowed;
    this.#limit = limit;
  }

  override take(arrival: Arrival): void {
    if (isOwnJob(arrival)) {
      this.#ownCount += 1;
    } else if (this.depth - this.#ownCount >= this.#limit) {
      this.#overflowed(arrival);
      return;
    }
    super.take(arrival);
  }

  /** Resolves when no own job is buffered. */
  ownDelivered(): Wait {
    if (this.#ownCount === 0) return undefined;
    this.#ownDelivered ??= makeLatch();
    return this.#ownDelivered.opened;
  }

  override close(): Arrival[] {
    return super.close().map((arrival) => this.#leaving(arrival));
  }

  #leaving(arrival: Arrival): Arrival {
    if (isOwnJob(arrival) && --this.#ownCount === 0) {
      this.#ownDelivered?.open();
      this.#ownDelivered = undefined;
    }
    return arrival;
  }
}

function isOwnJob({ notes }: Arrival): boolean {
  return notes?.audience === audiences.returned;
}
