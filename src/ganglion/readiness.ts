/** Tracks the pending `ready()` calls of one ganglion. */
import { UsageError } from "../util/errors.ts";
import { onAbort } from "../util/waiting/abort.ts";

export class Readiness {
  /** The pending checks by topic. Checks that depend on all topics are under `undefined`. */
  readonly #waiters = new Map<string | undefined, Set<() => void>>();

  /**
   * Resolves when `isReady` returns true. Each change calls it again. Rejects with the error that
   * `isReady` throws, or with the signal's reason.
   * @param topic The only topic whose changes matter; undefined if all do.
   */
  async wait(
    isReady: () => boolean,
    signal: AbortSignal | undefined,
    topic?: string,
  ): Promise<void> {
    signal?.throwIfAborted();
    if (isReady()) return;
    await new Promise<void>((resolve, reject) => {
      let forgetSignal: (() => void) | undefined;
      const settle = (act: () => void): void => {
        this.#remove(topic, check);
        forgetSignal?.();
        act();
      };
      const check = (): void => {
        try {
          if (isReady()) settle(resolve);
        } catch (cause) {
          settle(() => reject(cause));
        }
      };
      this.#add(topic, check);
      if (signal !== undefined) {
        forgetSignal = onAbort(signal, () => settle(() => reject(signal.reason)));
      }
    });
  }

  /** Reruns the checks that depend on `topic`, or all checks if it is undefined. */
  changed(topic?: string): void {
    if (topic === undefined) {
      for (const waiters of this.#waiters.values()) for (const check of waiters) check();
      return;
    }
    for (const key of [topic, undefined]) for (const check of this.#waiters.get(key) ?? []) check();
  }

  #add(topic: string | undefined, check: () => void): void {
    const waiters = this.#waiters.get(topic);
    if (waiters === undefined) this.#waiters.set(topic, new Set([check]));
    else waiters.add(check);
  }

  #remove(topic: string | undefined, check: () => void): void {
    const waiters = this.#waiters.get(topic);
    waiters?.delete(check);
    if (waiters?.size === 0) this.#waiters.delete(topic);
  }
}

interface Reachable {
  readonly topic: string;
  readonly receivers: number;
  /** The largest possible number of receivers. */
  readonly receiversMax: number;
  /** The name of the ganglion. */
  readonly ganglion: string;
}

/** @throws {UsageError} if that many receivers are impossible, so the caller would wait forever. */
export function checkReachable({ topic, receivers, receiversMax, ganglion }: Reachable): void {
  if (receivers <= receiversMax) return;
  throw new UsageError(
    `${topic} can never have ${receivers} receivers over ${ganglion}, only ${receiversMax}`,
    { details: { topic, receivers, receiversMax } },
  );
}
