import type { ConsumerInfo } from "@nats-io/jetstream";
import { expect, onTestFinished, test, vi } from "vitest";
import { RoundTripWatch } from "./round-trip-watch.ts";
import type { DeliveryInfo } from "./stored-message.ts";

const distantWorker = {
  roundTripMs: 20,
  handlerMs: 1,
  slotCount: 1,
  waitingCount: 100_000,
  idleShare: 0.9,
  unackedCount: 1,
};

test.each([
  ["a distant worker with a quick handler", 1, {}],
  ["one with several slots", 1, { slotCount: 4 }],
  ["a worker on loopback", 0, { roundTripMs: 3 }],
  ["a slow handler", 0, { handlerMs: 30 }],
  ["a slow handler with several slots", 0, { handlerMs: 30, slotCount: 4 }],
  ["a short backlog", 0, { waitingCount: 50 }],
  ["a process that computes", 0, { idleShare: 0.2 }],
  ["a service at its limit", 0, { unackedCount: 10 }],
])("%s has %i reports", async (_, count, changes) => {
  const worker = { ...distantWorker, ...changes };
  const { roundTripMs, handlerMs, slotCount, waitingCount } = worker;
  let nowMs = 0;
  const nodeTiming = { idleTime: 0 };
  vi.stubGlobal("performance", { now: () => nowMs, nodeTiming });
  onTestFinished(() => void vi.unstubAllGlobals());
  const limited = vi.fn<() => void>();
  const watch = new RoundTripWatch({
    limited,
    info: async () => {
      nowMs += roundTripMs;
      return {
        config: { max_ack_pending: 10 },
        num_ack_pending: worker.unackedCount,
        num_pending: waitingCount,
      } as ConsumerInfo;
    },
  });
  for (let deliverySequence = 1; nowMs < 20_000; deliverySequence++) {
    nowMs += (roundTripMs + handlerMs) / slotCount;
    nodeTiming.idleTime = nowMs * worker.idleShare;
    watch.arrived({ deliverySequence, waitingCount } as DeliveryInfo, slotCount);
    // Lets all probes end.
    for (let tick = 0; tick < 12; tick++) await Promise.resolve();
  }
  expect(limited.mock.calls).toEqual(
    Array.from({ length: count }, () => [roundTripMs, waitingCount]),
  );
});
