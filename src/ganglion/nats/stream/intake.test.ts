import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { systemClock } from "../../../io/clock.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { Intake } from "./intake.ts";
import { StoredMessage } from "./stored-message.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A worker with one running job and two waiting ones, beside an idle worker. */
function startWorker(serverReplies = Promise.resolve()) {
  const nak = vi.spyOn(StoredMessage.prototype, "nak");
  const [subscriptions, running] = [[], []];
  const link = {
    isConnected: true,
    hasJetStream: true,
    subscribe: (subscription) => subscriptions.push(subscription),
    unsubscribe: async () => {},
    flushed: async () => {},
    publishUncounted: () => {},
  };
  const options = { service: "billing", inFlightMax: 500, ackWaitMs: 30_000, attemptsMax: 5 };
  new Intake(link, options, {
    info: () => serverReplies.then(() => ({ num_waiting: 3, delivered: { consumer_seq: 3 } })),
    bytesMax: () => 1_000,
    newInbox: () => "inbox",
    start: () => ({ concurrency: 1, ended: new Promise((resolve) => running.push(resolve)) }),
  }).start("next");
  for (const sequence of [1, 2, 3])
    subscriptions[0].callback(null, {
      reply: `$JS.ACK.SHOP.billing.1.${sequence}.${sequence}.1.0`,
    });
  const finishJob = async () => {
    running.shift()();
    await vi.advanceTimersByTimeAsync(1);
  };
  return { nak, finishJob };
}

test("the jobs behind a hung handler go back after a second", async () => {
  const { nak } = startWorker();
  await vi.advanceTimersByTimeAsync(999);
  expect(nak).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(nak).toHaveBeenCalledTimes(2);
});

test("a stall of the worker costs its waiting jobs no attempt", async () => {
  const { nak, finishJob } = startWorker();
  vi.spyOn(systemClock, "nowMs").mockImplementation(() => performance.now() + 3_000);
  await vi.advanceTimersByTimeAsync(500);
  await finishJob();
  await finishJob();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(nak).not.toHaveBeenCalled();
});

test("a stall of the server costs the waiting jobs no attempt", async () => {
  const server = makeLatch();
  const { nak, finishJob } = startWorker(server.opened);
  await vi.advanceTimersByTimeAsync(3_000);
  await finishJob();
  server.open();
  await vi.advanceTimersByTimeAsync(1);
  expect(nak).not.toHaveBeenCalled();
});
