import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../io/clock.ts";
import { MissedMessages } from "./missed-messages.ts";

const hourMs = 3_600_000;

function start(serverLeadMs) {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  const created = new Date(Date.now() + serverLeadMs).toISOString();
  const info = { created, delivered: { consumer_seq: 0 }, num_pending: 0, num_ack_pending: 0 };
  const missed = new MissedMessages();
  missed.started(info);
  vi.advanceTimersByTime(60_000);
  const ageOf = (deliverySequence, storedAtMs) => {
    const atMs = missed.date({ info: { deliverySequence }, storedAtMs });
    return atMs === undefined ? undefined : systemClock.nowMs() - atMs;
  };
  return { missed, info, ageOf };
}

test.each([
  [0, 20_000],
  [-hourMs, 20_000],
  [hourMs, 0],
])("a server clock that leads by %d ms makes no message older", (leadMs, ageMs) => {
  const { missed, ageOf } = start(leadMs);
  missed.reconnected();
  expect(ageOf(1, Date.now() + leadMs - 20_000)).toBe(ageMs);
});

test("a message does not age because the server's clock has been corrected", () => {
  const { missed, ageOf } = start(hourMs);
  missed.reconnected();
  expect(ageOf(1, Date.now() - 20)).toBe(20);
});

test("only the messages that were waiting at a reconnect count as missed", () => {
  const { missed, info, ageOf } = start(0);
  expect(ageOf(1, Date.now() - 30_000)).toBeUndefined();
  missed.reconnected();
  missed.polled({ ...info, delivered: { consumer_seq: 1 }, num_pending: 1 });
  missed.polled({ ...info, delivered: { consumer_seq: 1 }, num_pending: 2 });
  expect(ageOf(2, Date.now() - 20_000)).toBe(20_000);
  expect(ageOf(3, Date.now() - 10_000)).toBeUndefined();
});
