/** Bounds the memory of senders that have no connection. */
import { Refusal } from "../../../protocol/client/check-header.ts";

const bytesMax = 64 * 2 ** 20;
const sleepersMax = 10_000;
/** Each sleeper can use this much without the shared bytes, so that large ones cannot crowd out a sensor. */
const ownBytesMax = 8 * 1024;

/** A set that knows the total size of its items. */
class SizedSet<Item> {
  protected readonly sizes: Map<Item, number> = new Map();
  protected byteCount = 0;

  protected set(item: Item, byteCount: number): void {
    this.byteCount += byteCount - (this.sizes.get(item) ?? 0);
    this.sizes.set(item, byteCount);
  }

  delete(item: Item): void {
    this.byteCount -= this.sizes.get(item) ?? 0;
    this.sizes.delete(item);
  }
}

/** Senders whose values are stale. An evicted one only gets a new id if it returns. */
export class AbsentSenders<Sender> extends SizedSet<Sender> {
  readonly #countMax: number;

  constructor(countMax: number) {
    super();
    this.#countMax = countMax;
  }

  /** @returns The oldest senders, which have made room. */
  add(sender: Sender, byteCount: number): Sender[] {
    const evicted: Sender[] = [];
    this.set(sender, byteCount);
    for (const oldest of this.sizes.keys()) {
      if (this.sizes.size <= this.#countMax && this.byteCount <= bytesMax) break;
      this.delete(oldest);
      evicted.push(oldest);
    }
    return evicted;
  }
}

/** Senders whose values stay fresh. None is evicted, so a value beyond the limits is refused. */
export class Sleepers<Sender> extends SizedSet<Sender> {
  /** @param byteCount The size of the sender with its new value. @throws {Refusal} */
  reserve(sender: Sender, byteCount: number): void {
    const reserved = this.sizes.get(sender);
    const shared = Math.max(0, byteCount - ownBytesMax);
    if (reserved === undefined && this.sizes.size >= sleepersMax)
      throw new Refusal("limit", `the server has ${sleepersMax} other clients that sleep`);
    if (this.byteCount - (reserved ?? 0) + shared > bytesMax)
      throw new Refusal("limit", "the values of all clients that sleep can have 64 MiB");
    this.set(sender, shared);
  }
}
