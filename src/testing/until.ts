/** Helpers that wait for a condition or for the next tick of the event loop. */

import assert from "node:assert/strict";
import { systemClock } from "../io/clock.ts";
import { nextImmediate } from "../io/immediate.ts";

// Much longer than anything here takes, so that only a real failure reaches it.
const timeoutMs = 25_000;

/**
 * Resolves when `condition` holds. Checks it once in every tick of the event loop.
 * @throws {AssertionError} (rejects) naming `what` if it does not hold within 25 s.
 */
export async function until(what: string, condition: () => boolean): Promise<void> {
  const deadlineMs = systemClock.nowMs() + timeoutMs;
  while (!condition()) {
    assert.ok(systemClock.nowMs() < deadlineMs, `waited ${timeoutMs} ms in vain until ${what}`);
    await turn();
  }
}

/** Waits for one tick of the event loop, in which pending I/O and due timers are handled. */
export async function turn(): Promise<void> {
  // A timer may fire before or after the immediates that were scheduled with it.
  const immediates = nextImmediate();
  await new Promise<void>((resolve) => {
    systemClock.startTimer(0, resolve);
  });
  await immediates;
}
