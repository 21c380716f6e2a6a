import { expect, onTestFinished, test, vi } from "vitest";
import { BucketCheck } from "./bucket-check.ts";

function startCheck(isConnected: boolean) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const reasons = [];
  const host = {
    reachesServer: () => isConnected,
    serversOf: () => [{}],
    report: (_what, cause) => reasons.push(cause.message),
  };
  const check = new BucketCheck(host, "dev.brewery.SetPoint.json");
  return { check, reasons, connect: () => (isConnected = true) };
}

test.each([
  [false, 1_000, "NATS is not connected"],
  [true, 10_000, "the bucket was not read within 10 s"],
])("the wait ends with one incident (connected: %s)", async (isConnected, limitMs, reason) => {
  const { check, reasons } = startCheck(isConnected);
  const { wait } = check;
  await vi.advanceTimersByTimeAsync(limitMs - 1);
  expect([check.wait, reasons]).toEqual([expect.any(Promise), []]);
  await vi.advanceTimersByTimeAsync(1);
  await wait;
  expect([check.wait, check.wait]).toEqual([undefined, undefined]);
  await vi.advanceTimersByTimeAsync(0);
  expect(reasons).toEqual([reason]);
});

test("subscribers wait again after a late connection, until the bucket is read", async () => {
  const { check, reasons, connect } = startCheck(false);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(check.wait).toBeUndefined();
  connect();
  const { wait } = check;
  expect(wait).toBeInstanceOf(Promise);
  check.end();
  await wait;
  await vi.advanceTimersByTimeAsync(60_000);
  expect([check.wait, reasons]).toEqual([undefined, ["NATS is not connected"]]);
});
