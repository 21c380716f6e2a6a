import { expect, onTestFinished, test, vi } from "vitest";
import { LoopbackCheck } from "./loopback-check.ts";

/** Checks a node that sends and hears so much each half second. */
async function eventsOf(
  phases: readonly { readonly sends: number; readonly hears: number }[],
): Promise<string[]> {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const traffic = { sent: 0, received: 0 };
  const events: string[] = [];
  const check = new LoopbackCheck({
    traffic: () => ({ ...traffic }),
    neverReceived: () => events.push("deaf"),
    stoppedReceiving: () => events.push("silenced"),
  });
  check.begin();
  for (const { sends, hears } of phases) {
    for (let count = 0; count < 20; count += 1) {
      traffic.sent += sends;
      traffic.received += hears;
      await vi.advanceTimersByTimeAsync(500);
    }
  }
  check.end();
  return events;
}

test("a node that never hears itself is deaf, and one that no longer does is silenced", async () => {
  expect(await eventsOf([{ sends: 1, hears: 0 }])).toEqual(["deaf"]);
  const works = { sends: 1, hears: 1 };
  expect(await eventsOf([works, { sends: 1, hears: 0 }])).toEqual(["silenced"]);
  expect(await eventsOf([works, { sends: 0, hears: 0 }, works])).toEqual([]);
});
