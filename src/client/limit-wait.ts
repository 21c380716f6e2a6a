/** Limits a wait by a timeout and a signal. */
import { systemClock } from "../io/clock.ts";
import { onAbort } from "../util/waiting/abort.ts";

/**
 * Calls `giveUp` after the timeout, or when the signal aborts.
 * @returns A function that ends the wait. Call it also after `giveUp`.
 */
export function limitWait(
  timeoutMs: number,
  signal: AbortSignal | undefined,
  giveUp: () => void,
): () => void {
  const timer = systemClock.startTimer(timeoutMs, giveUp);
  const forgetSignal = signal && onAbort(signal, giveUp);
  return () => {
    timer.cancel();
    forgetSignal?.();
  };
}
