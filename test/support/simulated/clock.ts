/** Virtual time: fake timers that jump to the next timer whenever the process has nothing else to do. */
import process from "node:process";
import { expect, type TestContext, vi } from "vitest";
import * as clock from "../../../src/io/clock.ts";
import { nextImmediate } from "../../../src/io/immediate.ts";

/** A program that is never idle takes a virtual millisecond for this many event-loop ticks. */
const ticksPerMs = 100;

export function sleep(timeMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, timeMs));
}

/** Runs the rest of a test in virtual time. Returns a function that restores real time. */
export function startVirtualTime(context: TestContext): () => void {
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance"],
  });
  // These bypass fake timers, or wait in real time.
  const spies = [
    vi.spyOn(clock.background, "startTimer").mockImplementation(startTimer),
    vi.spyOn(clock, "nextRealTask").mockImplementation((ms) => (ms ? sleep(ms) : nextImmediate())),
    vi.spyOn(AbortSignal, "timeout").mockImplementation(timeoutSignal),
    ...[expect, context.expect].map((each) => vi.spyOn(each, "poll").mockImplementation(poll)),
  ];
  let busyCount = 0;
  let isStopped = false;
  const step = (): void => {
    if (isStopped) return;
    // Imports and files take real time, during which the clock must not advance.
    if (isImporting()) {
      void vi.dynamicImportSettled().then(() => setImmediate(step));
      return;
    }
    const resources = process.getActiveResourcesInfo();
    setImmediate(step);
    if (resources.some((each) => /^(?:FSReq|CloseReq)/.test(each))) return;
    if (!resources.includes("Immediate")) advance();
    else if (++busyCount % ticksPerMs === 0) vi.advanceTimersByTime(1);
  };
  setImmediate(step);
  return () => {
    isStopped = true;
    for (const spy of spies) spy.mockRestore();
    vi.useRealTimers();
  };
}

function advance(): void {
  const beforeMs = performance.now();
  vi.advanceTimersToNextTimer();
  // As in Node, a timer takes at least a millisecond. Otherwise a loop of timers could stop the clock.
  if (performance.now() === beforeMs) vi.advanceTimersByTime(1);
}

interface WorkerState {
  readonly resolvingModules: ReadonlySet<string>;
  readonly evaluatedModules: {
    readonly idToModuleMap: ReadonlyMap<string, { promise?: unknown; evaluated: boolean }>;
  };
}

/** What `vi.dynamicImportSettled` checks, without its real timer, which would slow down every step. */
function isImporting(): boolean {
  const state = Reflect.get(globalThis, "__vitest_worker__") as WorkerState;
  if (state.resolvingModules.size > 0) return true;
  for (const { promise, evaluated } of state.evaluatedModules.idToModuleMap.values()) {
    if (promise !== undefined && !evaluated) return true;
  }
  return false;
}

function startTimer(delayMs: number, callback: () => void): clock.ClockTimer {
  return clock.systemClock.startTimer(delayMs, callback);
}

function timeoutSignal(timeMs: number): AbortSignal {
  const controller = new AbortController();
  const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
  setTimeout(() => controller.abort(reason), timeMs);
  return controller.signal;
}

/** `expect.poll` with its interval and timeout in virtual time. */
const poll: typeof expect.poll = (read, { interval = 50, timeout = 30_000 } = {}) => {
  const matchers = (isNegated: boolean): object =>
    new Proxy(
      {},
      {
        get(_, name) {
          if (name === "not") return matchers(true);
          return async (...args: unknown[]) => {
            for (const endsMs = performance.now() + timeout; ; await sleep(interval)) {
              try {
                // oxlint-disable-next-line vitest/valid-expect
                const assertion = expect(await read());
                const target = isNegated ? assertion.not : assertion;
                const matcher = Reflect.get(target, name) as (...given: unknown[]) => void;
                return matcher.apply(target, args);
              } catch (error) {
                if (performance.now() >= endsMs) throw error;
              }
            }
          };
        },
      },
    );
  return matchers(false) as never;
};
