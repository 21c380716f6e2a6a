/** Holds a result for each message of a burst, until the parts of a server that work asynchronously have read it. */
import { afterMicrotasks } from "../../io/after-microtasks.ts";

/** The limits are in bytes of payload. A cache below the first is not worth a task to clear it. */
const idleBytesMax = 16 * 1024;
export const cachedBytesMax: number = 2 ** 20;

export class BurstCache<T> {
  readonly #results = new Map<string, T>();
  #byteCount = 0;
  #isClearScheduled = false;
  /** The latest result always stays. Finding it needs no hash. */
  #lastKey: string | undefined;
  #last: T | undefined;

  get(key: string): T | undefined {
    return key === this.#lastKey ? this.#last : this.#results.get(key);
  }

  /** A full cache starts empty again, and a result beyond the limit is not held. */
  add(key: string, result: T, byteCount: number = key.length): T {
    if (byteCount > cachedBytesMax) return result;
    if (this.#byteCount + byteCount > cachedBytesMax) this.#clear();
    this.#results.set(key, result);
    this.#byteCount += byteCount;
    this.#lastKey = key;
    this.#last = result;
    if (this.#byteCount > idleBytesMax && !this.#isClearScheduled) this.#scheduleClear();
    return result;
  }

  #scheduleClear(): void {
    this.#isClearScheduled = true;
    const clear = (): void => {
      this.#isClearScheduled = false;
      this.#clear();
    };
    queueMicrotask(() => void afterMicrotasks().then(clear));
  }

  #clear(): void {
    this.#results.clear();
    this.#byteCount = 0;
  }
}
