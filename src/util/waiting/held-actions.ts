/** Runs actions, each after a wait of its own. Those of one lane run in order, and hold up no other lane. */
import { joinWaits, type Wait } from "./wait.ts";

interface Lane {
  /** Resolves when its actions have run. Never rejects. */
  idle: Wait;
  /** How many of its actions have a wait of their own. */
  waitingCount: number;
}

/** What may be held for the sake of schemas. */
const heldBytesMax = 64 * 2 ** 20;
/** The estimated memory of a held action, apart from its payload. */
const overheadBytes = 1_024;

export class HeldActions {
  readonly #lanes = new Map<unknown, Lane>();
  #byteCount = 0;

  get isEmpty(): boolean {
    return this.#lanes.size === 0;
  }

  /** True if the holder must stop taking more. */
  get isFull(): boolean {
    return this.#byteCount > heldBytesMax;
  }

  /** Resolves when no action is held any more. Never rejects. */
  async idle(): Promise<void> {
    while (!this.isEmpty) {
      for (const { idle } of this.#lanes.values()) await idle;
    }
  }

  has(key: unknown): boolean {
    return this.#lanes.has(key);
  }

  /** False if the actions of a lane only wait for each other. */
  isWaiting(key: unknown): boolean {
    return (this.#lanes.get(key)?.waitingCount ?? 0) > 0;
  }

  /**
   * @param key Names the lane.
   * @param wait Must not reject.
   * @returns Settles as the action does. The caller need not handle that.
   */
  add(key: unknown, wait: Wait, byteCount: number, action: () => Wait | void): Promise<void> {
    const lane = this.#lanes.get(key) ?? { idle: undefined, waitingCount: 0 };
    this.#lanes.set(key, lane);
    const waitingCount = wait === undefined ? 0 : 1;
    this.#byteCount += overheadBytes + byteCount;
    lane.waitingCount += waitingCount;
    const result = Promise.resolve(joinWaits(lane.idle, wait)).then(() => {
      this.#byteCount -= overheadBytes + byteCount;
      lane.waitingCount -= waitingCount;
      return action();
    });
    const end = (): void => {
      if (lane.idle === idle) this.#lanes.delete(key);
    };
    const idle = result.then(end, end);
    lane.idle = idle;
    return result;
  }
}
