/** Waiting for something to happen, without knowing how long it takes. */

import assert from "node:assert/strict";
import { systemClock } from "../io/clock.ts";
import { nextTurn } from "../io/turn.ts";

// Much longer than anything here takes, so that only a real failure reaches it.
const patienceMs = 25_000;

/**
 * Resolves when `condition` holds; looks once every turn of the event loop.
 * @throws {AssertionError} (rejects) naming `what` if it does not hold within 25 s.
 */
export async function until(what: string, condition: () => boolean): Promise<void> {
  const deadlineMs = systemClock.nowMs() + patienceMs;
  while (!condition()) {
    assert.ok(systemClock.nowMs() < deadlineMs, `waited ${patienceMs} ms in vain until ${what}`);
    await turn();
  }
}

/** Waits for one turn of the event loop, in which due sockets and timers are handled. */
export async function turn(): Promise<void> {
  // A timer may fire before or after the immediates that were scheduled with it.
  const immediates = nextTurn();
  await new Promise<void>((resolve) => {
    systemClock.startTimer(0, resolve);
  });
  await immediates;
}
