/** Waits that also end while a user's test has installed fake timers. */
import { startTask } from "./immediate.ts";

const realSetTimeout = globalThis.setTimeout;

export function areTimersFake(): boolean {
  // `clock` marks the fake timers of vitest, Jest and Sinon, even if they preceded this module.
  return setTimeout !== realSetTimeout || "clock" in setTimeout;
}

/** Resolves before the next task, in which a test may advance its fake timers. */
export async function afterMicrotasks(): Promise<void> {
  // A tick that a microtask schedules runs after all microtasks. Jest fakes it, hence the task.
  await Promise.resolve();
  await Promise.race([new Promise((resolve) => process.nextTick(resolve)), nextTask()]);
}

/** Resolves in a later task. No fake-timer library replaces `MessageChannel`. */
export function nextTask(): Promise<void> {
  return new Promise((resolve) => void startTask(resolve));
}
