/**
 * Finds the subscriptions that keep overloading a client's link, and limits their share of its queue.
 * A client cannot slow a publisher, so their backlog would otherwise delay all other types for seconds.
 */

/** The messages of one subscription in the queue. */
export interface Lane {
  /** Drops its oldest messages, now and later, while they exceed this size. The newest always stays. */
  limit(bytesMax: number): void;
}

interface Load {
  /** The length of the lines that have had to wait in this period, including the dropped ones. */
  offeredLength: number;
  /** The periods in which it has exceeded its fair share, since the queue was last empty. */
  excessCount: number;
  /** Set while it is limited. */
  bytesMax: number | undefined;
  hasDropped: boolean;
}

/** A period lasts at least a second, so a burst of up to two seconds touches fewer. */
const excessCountMax = 4;
/** A limited subscription may queue what the link carries in this part of a period. */
const queuedShare = 0.1;
const bytesMin = 16_384;
/** A limit falls slowly, because a publisher that sends in batches needs one batch of room. */
const decay = 0.8;

export class Overload {
  readonly #loads = new Map<Lane, Load>();
  #writtenLength = 0;
  #hasProgressed = false;
  #hasBeenIdle = false;

  wrote(length: number): void {
    this.#writtenLength += length;
  }

  /** A line of the lane has to wait. */
  offered(lane: Lane, length: number): void {
    const load = this.#loads.get(lane);
    if (load !== undefined) load.offeredLength += length;
    else {
      const first = { offeredLength: length, excessCount: 0, bytesMax: undefined };
      this.#loads.set(lane, { ...first, hasDropped: false });
    }
  }

  /** The lane has dropped a message for its limit. */
  dropped(lane: Lane): void {
    const load = this.#loads.get(lane);
    if (load !== undefined) load.hasDropped = true;
  }

  /** The client has taken data. @param isLinkBusy True if more is on its way. */
  progressed(isCongested: boolean, isLinkBusy: boolean): void {
    this.#hasProgressed = true;
    if (isCongested) return;
    this.#hasBeenIdle ||= !isLinkBusy;
    for (const [lane, { bytesMax }] of this.#loads)
      if (bytesMax === undefined) this.#loads.delete(lane);
  }

  forget(lane: Lane): void {
    this.#loads.delete(lane);
  }

  /** Call it once a second. It ends a period, unless the client is stalled, for which no type is to blame. */
  tick(isCongested: boolean): void {
    if (this.#loads.size > 0) {
      if (isCongested && !this.#hasProgressed) return;
      this.#countExcesses();
      for (const [lane, load] of this.#loads) this.#adjust(lane, load);
    }
    this.#writtenLength = 0;
    this.#hasProgressed = this.#hasBeenIdle = false;
  }

  /** By max-min fairness: what a small type leaves of its equal share belongs to the larger ones. */
  #countExcesses(): void {
    const loads = [...this.#loads.values()].sort((a, b) => a.offeredLength - b.offeredLength);
    let leftLength = this.#writtenLength;
    for (const [index, load] of loads.entries()) {
      const share = leftLength / (loads.length - index);
      if (load.offeredLength > share) load.excessCount += 1;
      leftLength -= Math.min(share, load.offeredLength);
      load.offeredLength = 0;
    }
  }

  #adjust(lane: Lane, load: Load): void {
    const { bytesMax, hasDropped } = load;
    const least = Math.max(bytesMin, queuedShare * this.#writtenLength);
    if (bytesMax === undefined) {
      if (load.excessCount < excessCountMax) return;
      load.bytesMax = least;
    } else if (!hasDropped) {
      load.bytesMax = undefined;
      load.excessCount = 0;
    } else load.bytesMax = this.#hasBeenIdle ? 2 * bytesMax : Math.max(least, decay * bytesMax);
    lane.limit(load.bytesMax ?? Number.POSITIVE_INFINITY);
    load.hasDropped = false;
  }
}
