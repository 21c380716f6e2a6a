import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Intake } from "./intake.ts";
import { StoredMessage } from "./stored-message.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A worker with one running job and two waiting ones. */
function startWorker(deliveryCount = 1) {
  const nak = vi.spyOn(StoredMessage.prototype, "nak");
  const [subscriptions, running] = [[], []];
  const link = {
    isConnected: true,
    subscribe: (subscription) => subscriptions.push(subscription),
    unsubscribe: async () => {},
    flushed: async () => {},
    publishUncounted: () => {},
  };
  const options = { service: "billing", inFlightMax: 500, ackWaitMs: 30_000, attemptsMax: 5 };
  const intake = new Intake(link, options, {
    info: async () => undefined,
    bytesMax: () => 1_000,
    newInbox: () => "inbox",
    start: () => ({ concurrency: 1, ended: new Promise((resolve) => running.push(resolve)) }),
  });
  intake.start("next");
  for (const sequence of [1, 2, 3])
    subscriptions[0].callback(null, {
      reply: `$JS.ACK.SHOP.billing.${deliveryCount}.${sequence}.${sequence}.1.0`,
    });
  const finishJob = async () => {
    running.shift()();
    await vi.advanceTimersByTimeAsync(1);
  };
  return { intake, nak, running, finishJob };
}

test("the jobs behind a hung handler go back after ackWaitMs", async () => {
  const { nak } = startWorker();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(nak).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(nak).toHaveBeenCalledTimes(2);
});

test("a job stays if its next delivery would make it a dead letter", async () => {
  const { nak } = startWorker(10);
  await vi.advanceTimersByTimeAsync(300_000);
  expect(nak).not.toHaveBeenCalled();
});

test("a closing worker returns the jobs that have no slot", async () => {
  const { intake, nak, running, finishJob } = startWorker();
  void intake.stop();
  await finishJob();
  expect([running.length, nak.mock.calls.length]).toEqual([0, 2]);
});
