import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../io/clock.ts";
import { ExpectedReturn } from "./expected-return.ts";

test("a further pause gives the peer its whole time again", () => {
  vi.useFakeTimers();
  let pausedMs = 0;
  const clock = vi.spyOn(systemClock, "nowMs").mockImplementation(() => Date.now() + pausedMs);
  onTestFinished(() => {
    clock.mockRestore();
    vi.useRealTimers();
  });
  const missed = vi.fn<() => void>();
  const expected = new ExpectedReturn({ missed });
  expect(expected.isImminent).toBe(true);
  vi.advanceTimersByTime(5_000);
  expect(expected.isImminent).toBe(false);
  pausedMs = 13_000;
  vi.advanceTimersByTime(6_000);
  expect(missed).not.toHaveBeenCalled();
  vi.advanceTimersByTime(500);
  expect(missed).toHaveBeenCalledOnce();
  expect(vi.getTimerCount()).toBe(0);
});
