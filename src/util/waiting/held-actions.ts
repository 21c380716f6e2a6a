/** Runs actions in order, each after a wait of its own. */
import { joinWaits, type Wait } from "./wait.ts";

export class HeldActions {
  /** Resolves when all actions have run; undefined while none is held. Never rejects. */
  idle: Wait;
  /** The bytes that the held actions stand for. */
  byteCount = 0;
  /** How many of the held actions have a wait of their own. */
  waitingCount = 0;

  /**
   * @param wait Must not reject.
   * @returns Settles as the action does. The caller need not handle that.
   */
  add(wait: Wait, byteCount: number, action: () => Wait | void): Promise<void> {
    const waitingCount = wait === undefined ? 0 : 1;
    this.byteCount += byteCount;
    this.waitingCount += waitingCount;
    const result = Promise.resolve(joinWaits(this.idle, wait)).then(() => {
      this.byteCount -= byteCount;
      this.waitingCount -= waitingCount;
      return action();
    });
    const end = (): void => {
      if (this.idle === idle) this.idle = undefined;
    };
    const idle = result.then(end, end);
    this.idle = idle;
    return result;
  }
}

/** What may be held for one schema's sake. Beyond it, the holder stops taking more. */
export const heldBytesMax: number = 64 * 2 ** 20;
