/** Holds a result for each message of a burst, until the parts of a server that work asynchronously have read it. */
import { afterMicrotasks } from "../../io/after-microtasks.ts";

/** The limits are in bytes of payload. A cache below the first is not worth a task to clear it. */
const idleBytesMax = 16 * 1024;
export const cachedBytesMax: number = 2 ** 20;

let lateReaderCount = 0;

/**
 * Registers a part that reads a burst after the others. Without one, a cache holds only its latest
 * result, because hashing a small message takes almost as long as parsing it.
 * @returns A function that ends the registration. Call it once.
 */
export function holdBursts(): () => void {
  lateReaderCount += 1;
  return () => {
    lateReaderCount -= 1;
  };
}

export class BurstCache<T> {
  readonly #results = new Map<string, T>();
  #byteCount = 0;
  #isClearScheduled = false;
  /** The latest result always stays. Finding it needs no hash. */
  #lastKey: string | undefined;
  #last: T | undefined;

  get(key: string): T | undefined {
    if (key === this.#lastKey) return this.#last;
    return lateReaderCount === 0 ? undefined : this.#results.get(key);
  }

  /** A full cache starts empty again, and a result beyond the limit is not held. */
  add(key: string, result: T, byteCount: number = key.length): T {
    if (byteCount > cachedBytesMax) return result;
    this.#lastKey = key;
    this.#last = result;
    if (lateReaderCount === 0) return result;
    if (this.#byteCount + byteCount > cachedBytesMax) this.#clear();
    this.#results.set(key, result);
    this.#byteCount += byteCount;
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
