import { expect, onTestFinished, test, vi } from "vitest";
import { Plexus } from "../../../plexus/plexus.ts";
import { BucketPart } from "./health.ts";

test.each([
  [9_000, 9_000, []],
  [60_000, 10_000, [expect.stringContaining("still reading the durable values")]],
])("a bucket that takes %i ms delays /health by %i ms", async (readMs, delayMs, warnings) => {
  await using plexus = new Plexus();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const written = [];
  const shell = { env: {}, stderr: { write: (text) => written.push(text) } };
  const recordsShared = () => new Promise((resolve) => setTimeout(resolve, readMs));
  const startMs = Date.now();
  const part = new BucketPart({ plexus, recordsShared }, shell, Promise.resolve());
  const response = part.caughtUp().then(() => [Date.now() - startMs, part.problem()]);
  await vi.advanceTimersByTimeAsync(readMs);
  expect(await response).toEqual([delayMs, warnings[0]]);
  expect(written).toEqual(warnings);
  expect(part.problem()).toBeUndefined();
});
