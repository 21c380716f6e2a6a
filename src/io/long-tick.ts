/** Lets a loop that awaits only settled promises return to the event loop, which does the sending. */

import { systemClock } from "./clock.ts";
import { areTimersFake, nextTask } from "./fake-timers.ts";

const tickMsMax = 10;
/** Beyond this many calls in one tick, only every such call reads the clock. */
const stride = 16;

let callCount = 0;
let startedMs = 0;
let yielding: Promise<void> | undefined;

/** Call it for each message that leaves the process. @returns A promise if the sender should yield. */
export function yieldIfDue(): Promise<void> | undefined {
  if (callCount++ === 0) start();
  else if (callCount <= stride || callCount % stride === 0) check();
  return yielding;
}

/** A tick that a microtask schedules runs after all microtasks. */
function start(): void {
  startedMs = systemClock.nowMs();
  if (globalThis.process?.nextTick === undefined) void nextTask().then(end);
  else process.nextTick(end);
}

function end(): void {
  callCount = 0;
  yielding = undefined;
}

function check(): void {
  if (yielding !== undefined || systemClock.nowMs() < startedMs + tickMsMax) return;
  if (!areTimersFake()) yielding = nextTask().then(end);
}
