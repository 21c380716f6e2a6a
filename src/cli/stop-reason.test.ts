import { expect, onTestFinished, test, vi } from "vitest";
import { waitForStop } from "./stop-reason.ts";

test("a command runs for longer than one timer can wait", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const forMs = 60 * 86_400_000;
  const stopped = vi.fn();
  void waitForStop(new Promise(() => {}), new AbortController().signal, { forMs }).then(stopped);
  await vi.advanceTimersByTimeAsync(forMs - 1);
  expect(stopped).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(stopped).toHaveBeenCalledWith("time over");
});
