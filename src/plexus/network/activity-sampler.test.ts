import { Plexus } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { expect, onTestFinished, test, vi } from "vitest";

test("sampling does not keep a test's fake timers running", async () => {
  vi.useFakeTimers();
  const plexus = new Plexus({ ganglia: [new CustomGanglion({ send: () => {} })] });
  onTestFinished(async () => {
    vi.useRealTimers();
    await plexus.close();
  });
  await vi.runAllTimersAsync();
  expect(vi.getTimerCount()).toBe(0);
});
