import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../io/clock.ts";
import { EventQueue } from "./event-queue.ts";
import type { MessageEvent, MonitorEvent } from "./events.ts";

function messageOf(payload: Uint8Array): MessageEvent {
  const unknown = { sender: undefined, sequence: undefined, key: undefined, sentAtMs: undefined };
  return { kind: "message", timeMs: 0, topic: "a.B.bytes", payload, role: "message", ...unknown };
}

test("a full queue drops messages and reports them, and queued payloads are copies", async () => {
  const events: MonitorEvent[] = [];
  const queue = new EventQueue(
    async (event) => events.push(event),
    () => {},
  );
  const buffer = new Uint8Array(1);
  for (let count = 0; count < 200_011; count++) queue.push(messageOf(buffer.fill(count % 256)));
  expect(queue.wait).toBeDefined();
  await queue.idle();
  expect(queue.wait).toBeUndefined();
  expect(events).toHaveLength(200_002);
  expect(events[5]).toMatchObject({ payload: Uint8Array.of(5) });
  expect(events.at(-1)).toMatchObject({ kind: "loss", count: 10, reason: "queue-full" });
});

test("time slows down for a small step back, and follows and reports a large step", () => {
  let [elapsedMs, startMs] = [0, 1_800_000_000_000];
  const spies = [
    vi.spyOn(systemClock, "nowMs").mockImplementation(() => elapsedMs),
    vi.spyOn(Date, "now").mockImplementation(() => startMs + elapsedMs),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const steps: (number | undefined)[] = [];
  const queue = new EventQueue(
    ({ clockStepMs }) => steps.push(clockStepMs),
    () => {},
  );
  const beforeMs = queue.nowMs();
  startMs -= 600;
  queue.calibrate();
  elapsedMs = 1000;
  expect(queue.nowMs() - beforeMs).toBe(990);
  expect(queue.fromWallMs(Date.now() - 100)).toBe(queue.nowMs() - 100);
  elapsedMs = 7_000_000;
  expect(queue.nowMs()).toBe(Date.now());
  for (const stepMs of [0, -7_200_000, 60_000]) {
    startMs += stepMs;
    queue.calibrate();
    expect(queue.nowMs()).toBe(Date.now());
    for (const _ of [1, 2]) queue.push(messageOf(new Uint8Array()));
  }
  expect(steps).toEqual([undefined, undefined, -7_200_000, undefined, 60_000, undefined]);
});

test.for([
  [9_000, 1],
  [3, 2 ** 20],
])(
  "a deferral holds %i events of %i bytes, and ends before transports must wait",
  async ([count, length]) => {
    let consumedCount = 0;
    const queue = new EventQueue(
      () => void (consumedCount += 1),
      () => {},
    );
    const pushAll = async () => {
      for (let index = 0; index < count; index++)
        queue.push({ kind: "message", topic: "a.B.bytes", payload: new Uint8Array(length) });
      expect(queue.wait).toBeUndefined();
      await new Promise(setImmediate);
    };
    queue.defer(new Promise(() => {}));
    await pushAll();
    expect(consumedCount).toBe(0);
    await pushAll();
    expect(consumedCount).toBe(2 * count);
  },
);

test("a stall between reading the two clocks is no step", () => {
  let [elapsedMs, stallMs] = [0, 0];
  const spies = [
    vi.spyOn(systemClock, "nowMs").mockImplementation(() => elapsedMs),
    vi.spyOn(Date, "now").mockImplementation(() => {
      elapsedMs += stallMs;
      return 1_800_000_000_000 + elapsedMs - stallMs;
    }),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const queue = new EventQueue(vi.fn(), vi.fn());
  stallMs = 3_000;
  queue.calibrate();
  expect([queue.steppedMs, queue.nowMs()]).toEqual([0, 1_800_000_003_000]);
});
