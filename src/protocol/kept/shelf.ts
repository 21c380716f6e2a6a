/** Shelf: the last message of each key of one topic, as its sender keeps them. */
import { UsageError } from "../../errors.ts";
import type { KeptValue, Told } from "./message.ts";

/** The most that one plexus keeps, for all topics together. */
export interface KeptLimits {
  readonly keysMax: number;
  readonly bytesMax: number;
}

/** Counts what all shelves of a plexus hold. */
export class ShelfSpace {
  readonly #limits: KeptLimits;
  #keyCount = 0;
  #byteCount = 0;

  constructor(limits: KeptLimits) {
    this.#limits = limits;
  }

  /**
   * Takes or returns space.
   * @throws {UsageError} if there is too little of it; then nothing changes.
   */
  take(keyCount: number, byteCount: number, topic: string): void {
    const { keysMax, bytesMax } = this.#limits;
    const lacksKeys = this.#keyCount + keyCount > keysMax;
    const isFull = lacksKeys || this.#byteCount + byteCount > bytesMax;
    if (isFull && (keyCount > 0 || byteCount > 0)) {
      const why = lacksKeys
        ? `has a new key, but this plexus keeps at most ${keysMax} values`
        : `needs ${byteCount} bytes more, but this plexus keeps ${this.#byteCount} of at most ${bytesMax}`;
      throw new UsageError(
        `a value of ${topic} ${why}; withdraw some, or raise kept.${lacksKeys ? "keysMax" : "bytesMax"}`,
        {
          details: { topic, keyCount: this.#keyCount, byteCount: this.#byteCount, ...this.#limits },
        },
      );
    }
    this.#keyCount += keyCount;
    this.#byteCount += byteCount;
  }
}

/**
 * Values are sent in messages of at most this length, unless a single one is longer, so that other
 * messages get their turn.
 */
const toldBytesMax = 32 * 1024;

/**
 * How many withdrawals a sender remembers for followers that are not known yet, and a follower while it
 * waits for their messages.
 */
export const withdrawalsMax = 1_000;

/** A message is no longer kept. */
export interface Withdrawal {
  /** The number of the message. */
  readonly withdrawn: number;
  /** The number of this change. */
  readonly change: number;
}

export class Shelf {
  readonly #topic: string;
  readonly #space: ShelfSpace;
  /** In the order of their numbers. */
  readonly #values = new Map<string, KeptValue>();
  #byteCount = 0;
  #latest = -1;
  readonly #withdrawals: Withdrawal[] = [];

  constructor(topic: string, space: ShelfSpace) {
    this.#topic = topic;
    this.#space = space;
  }

  /** The number of the last change; -1 if there was none. */
  get latest(): number {
    return this.#latest;
  }

  /** True if everything fits into one message. */
  get isShort(): boolean {
    return this.#byteCount <= toldBytesMax;
  }

  get values(): Iterable<KeptValue> {
    return this.#values.values();
  }

  /** The last ones, oldest first. */
  get withdrawals(): readonly Withdrawal[] {
    return this.#withdrawals;
  }

  has(key: string): boolean {
    return this.#values.has(key);
  }

  /**
   * Keeps a value instead of the one that the key had.
   * @throws {UsageError} if the plexus is full.
   */
  keep(key: string, value: KeptValue): void {
    const before = this.#values.get(key);
    const byteCount = byteCountOf(key, value) - (before ? byteCountOf(key, before) : 0);
    this.#space.take(before ? 0 : 1, byteCount, this.#topic);
    this.#byteCount += byteCount;
    this.#values.delete(key);
    this.#values.set(key, value);
    this.#latest = Math.max(this.#latest, value.sequence);
  }

  /**
   * Forgets the value of a key.
   * @param sequence The number of this change.
   * @returns The number of the message that is gone; undefined if there was none.
   */
  withdraw(key: string, sequence: number): number | undefined {
    const value = this.#values.get(key);
    if (value === undefined) return undefined;
    this.#values.delete(key);
    this.#space.take(-1, -byteCountOf(key, value), this.#topic);
    this.#byteCount -= byteCountOf(key, value);
    this.#latest = sequence;
    const withdrawal = { withdrawn: value.sequence, change: sequence };
    if (this.#withdrawals.push(withdrawal) > withdrawalsMax) this.#withdrawals.shift();
    return value.sequence;
  }

  /** Gives back its space. */
  clear(): void {
    for (const [key, value] of this.#values) {
      this.#space.take(-1, -byteCountOf(key, value), this.#topic);
    }
    this.#values.clear();
    this.#byteCount = 0;
  }

  /**
   * What has changed since a message, in parts; -1 for everything. Each part is created on demand,
   * from what is kept then.
   */
  *since(sequence: number): Generator<ToldPart> {
    const latest = this.#latest;
    const atStart = [...this.#values];
    const sequences = atStart.map(([, { sequence: each }]) => each);
    const lastWithdrawal = this.#withdrawals.at(-1)?.change ?? -1;
    // In each part that covers a withdrawal, because others may get lost.
    const aliveFor = (after: number): readonly number[] | undefined =>
      lastWithdrawal > after ? sequences : undefined;
    let after = sequence;
    let values: KeptValue[] = [];
    let byteCount = 0;
    let toldUpTo = sequence;
    for (const [key, { sequence: upTo }] of atStart) {
      // A newer value may have replaced it meanwhile.
      const value = this.#values.get(key);
      if (value === undefined || upTo <= sequence) continue;
      const valueBytes = value.payload.length + value.fields.length;
      if (byteCount > 0 && byteCount + valueBytes > toldBytesMax) {
        yield { values, after, upTo: toldUpTo, latest, isLast: false, alive: aliveFor(after) };
        after = toldUpTo;
        values = [];
        byteCount = 0;
      }
      values.push(value);
      byteCount += valueBytes;
      toldUpTo = upTo;
    }
    yield { values, after, upTo: latest, latest, isLast: true, alive: aliveFor(after) };
  }
}

/** The fields of a `Told` that a shelf provides. */
export type ToldPart = Pick<Told, "values" | "after" | "upTo" | "latest" | "isLast" | "alive">;

/** A character of a key may take two bytes. */
function byteCountOf(key: string, { payload, fields }: KeptValue): number {
  return 2 * key.length + payload.length + fields.length;
}
