import { expect, onTestFinished, test, vi } from "vitest";
import { catchUp } from "./health.ts";

test.each([
  [9_000, 9_000, []],
  [60_000, 10_000, [expect.stringContaining("still reading the durable values")]],
])("a bucket that takes %i ms delays /health by %i ms", async (readMs, delayMs, warnings) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const written = [];
  const shell = { env: {}, stderr: { write: (text) => written.push(text) } };
  const catalog = { recordsShared: () => new Promise((resolve) => setTimeout(resolve, readMs)) };
  const startMs = Date.now();
  const endMs = catchUp(catalog, shell).then(() => Date.now());
  await vi.advanceTimersByTimeAsync(readMs);
  expect([(await endMs) - startMs, written]).toEqual([delayMs, warnings]);
});
