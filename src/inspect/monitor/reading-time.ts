/** The time that plots, exports and replays give to a message. */
import type { MessageEvent } from "./events.ts";

type Times = Pick<MessageEvent, "timeMs" | "ageMs" | "storedAtMs" | "isFetched" | "role">;

/** Every message from a stream is a little older than its arrival. */
const lateMsMin = 1_000;
/** A greater age comes from a clock that was never set. */
const ageMsMax = 10 * 365 * 86_400_000;

/** @internal When the message was sent, as far as the observer knows; at the latest when it was observed. */
export function readingTimeOf({ timeMs, ageMs = 0, storedAtMs, role }: Times): number {
  const sentMs = storedAtMs ?? timeMs - ageMs;
  const isCredible = sentMs < timeMs && sentMs >= Math.max(0, timeMs - ageMsMax);
  // A snapshot says which value holds now.
  return isCredible && role !== "snapshot" ? sentMs : timeMs;
}

/** @internal Whether the message took longer than the usual latency. */
export function isLate(message: Times): boolean {
  const ageMs = message.timeMs - readingTimeOf(message);
  return message.isFetched ?? (message.storedAtMs === undefined ? ageMs > 0 : ageMs >= lateMsMin);
}

/**
 * @internal Whether no reading of a key is missing in a pause, to judge by the pause before it. Sequence
 * numbers cannot show that after a client's reconnect, which takes numbers too.
 */
export function isUsualPause(pauseMs: number, previousPauseMs: number): boolean {
  return Number.isFinite(previousPauseMs) && pauseMs < 1.5 * previousPauseMs;
}

/** @internal Whether a pause after `count` readings is so much longer than usual that their line has a gap. */
export function isOverduePause(pauseMs: number, usualMs: number, count: number): boolean {
  return count >= 5 && pauseMs > Math.max(2_000, 8 * usualMs);
}

/** @internal The mean of the first pauses, and then a moving mean. `addedCount` readings follow `count` others. */
export function usualPauseAfter(
  pauseMs: number,
  usualMs: number,
  count: number,
  addedCount: number,
): number {
  if (count === 0 || pauseMs < 0) return usualMs;
  const weight = Math.min(1, addedCount / Math.min(count + addedCount - 1, 16));
  return usualMs + (pauseMs - usualMs) * weight;
}
