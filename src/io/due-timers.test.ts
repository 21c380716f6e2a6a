import { afterEach, expect, test, vi } from "vitest";
import { CustomGanglion } from "../ganglion/custom.ts";
import { Alarm } from "./alarm.ts";
import { systemClock } from "./clock.ts";
import { runDueTimers } from "./due-timers.ts";
import { CoalescedImmediate, nextImmediate } from "./immediate.ts";
import { StallAwareClock } from "./stall-aware-clock.ts";

const { setTimeout: realSetTimeout } = globalThis;
const pass = (delayMs) => new Promise((resolve) => realSetTimeout(resolve, delayMs));

/** The extreme of throttling: no timer of the host ever fires. */
const silenceTimers = () => vi.stubGlobal("setTimeout", () => 0);

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

test("due timers run once, earliest first, unless they were cancelled", async () => {
  silenceTimers();
  const fired = [];
  const far = systemClock.startTimer(3_600_000, () => fired.push("far"));
  systemClock.startTimer(0, () => {
    fired.push("first");
    cancelled.cancel();
  });
  const cancelled = systemClock.startTimer(1, () => fired.push("cancelled"));
  systemClock.startTimer(2, () => fired.push("second"));
  await pass(10);
  expect(fired).toEqual([]);
  runDueTimers();
  runDueTimers();
  far.cancel();
  expect(fired).toEqual(["first", "second"]);
});

test("the host does not fire a timer again", async () => {
  const callback = vi.fn();
  systemClock.startTimer(0, callback);
  runDueTimers();
  expect(callback).toHaveBeenCalledOnce();
  await pass(10);
  expect(callback).toHaveBeenCalledOnce();
});

test("fake timers are left to the test", () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const callback = vi.fn();
  systemClock.startTimer(0, callback);
  runDueTimers();
  vi.useRealTimers();
  runDueTimers();
  expect(callback).not.toHaveBeenCalled();
});

test("a message for a CustomGanglion runs overdue timers, but not inside `receive`", async () => {
  const ganglion = new CustomGanglion({ send() {} });
  ganglion.on("incident", () => {});
  silenceTimers();
  const callback = vi.fn();
  systemClock.startTimer(0, callback);
  await pass(50);
  void ganglion.receive(new Uint8Array());
  expect(callback).not.toHaveBeenCalled();
  await nextImmediate();
  expect(callback).toHaveBeenCalledOnce();
  vi.unstubAllGlobals();
  await ganglion.close();
});

test("without setImmediate, an immediate needs no timer, and can be cancelled", async () => {
  silenceTimers();
  vi.stubGlobal("setImmediate", undefined);
  const callback = vi.fn();
  const cancelled = new CoalescedImmediate(callback);
  cancelled.schedule();
  cancelled.cancel();
  await nextImmediate();
  await nextImmediate();
  expect(callback).not.toHaveBeenCalled();
});

test.each([
  { lateMs: 1_000, isStall: false },
  { lateMs: 5_000, isStall: true },
])("in a hidden tab, a timer is $lateMs ms late: stall $isStall", ({ lateMs, isStall }) => {
  silenceTimers();
  vi.stubGlobal("document", { hidden: true });
  let nowMs = 0;
  vi.spyOn(systemClock, "nowMs").mockImplementation(() => nowMs);
  const clock = new StallAwareClock(systemClock);
  const alarm = new Alarm(clock, () => {});
  alarm.set(100);
  nowMs = 100 + lateMs;
  expect(clock.nowMs()).toBe(isStall ? 90 : nowMs);
  alarm.set(undefined);
});

test("the probe tells throttling from a blocked event loop", async () => {
  // A copy of the module, because its result would outlast this test.
  const { probeThrottling, throttlingMs } = await import("./throttling.ts?copy");
  probeThrottling();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  await pass(50);
  expect(throttlingMs()).toBe(0);

  silenceTimers();
  const fired = new Promise((resolve) => systemClock.startTimer(0, resolve));
  probeThrottling();
  await fired;
  expect(throttlingMs()).toBeGreaterThan(1_000);
});
