import { describe, expect, test } from "vitest";
import { HeartbeatSchedule } from "./heartbeat-schedule.ts";

const middle = (): number => 0.5;

describe("R2: when heartbeats are due", () => {
  test("R2: hello at 0, 40 and 100 ms", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.start(500);
    const hellosMs: number[] = [];
    for (let index = 0; index < 4; index += 1) {
      const dueMs = pulse.deadlineMs;
      if (pulse.sent(dueMs, 1)) hellosMs.push(dueMs);
    }
    expect(hellosMs).toEqual([500, 540, 600]);
  });

  test("after a late wake there is only one hello for all missed ones", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.start(0);
    expect(pulse.sent(0, 1)).toBe(true);
    expect(pulse.sent(5_000, 1)).toBe(true);
    expect(pulse.deadlineMs).toBeGreaterThan(5_000);
  });

  test("then they are due once an interval, a tenth of it early on average", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.sent(0, 1);
    expect(pulse.deadlineMs).toBe(900);
  });

  test("news are sent at once, but at least 20 ms after the last heartbeat", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.sent(0, 1);
    pulse.sendSoon(5);
    expect(pulse.deadlineMs).toBe(20);
    pulse.sent(20, 1);
    pulse.sendSoon(300, 30);
    expect(pulse.deadlineMs).toBe(315);
    pulse.sendSoon(300);
    expect(pulse.deadlineMs).toBe(300);
  });

  test("only a heartbeat without news or a hello is periodic", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.start(0);
    expect(pulse.isPeriodic).toBe(false);
    pulse.sent(100, 1);
    expect(pulse.isPeriodic).toBe(true);
    pulse.sendSoon(999, 30);
    expect(pulse.isPeriodic).toBe(false);
  });

  test.each([
    [1_050, [0, 900, 1_800, 2_700, 3_600, 4_200, 5_250, 6_300]],
    [200, [0, 600, 1_400, 2_200, 3_000, 3_800, 4_600, 5_400, 6_200]],
  ])("they move to the time of another message that is sent every %i ms", (periodMs, expected) => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    pulse.sent(0, 1);
    const sentMs = [0];
    for (let nowMs = 50; nowMs <= 6_300; nowMs += 50) {
      if (nowMs % periodMs === 0) pulse.align(nowMs, 1);
      if (pulse.deadlineMs > nowMs) continue;
      pulse.sent(nowMs, 1);
      sentMs.push(nowMs);
    }
    expect(sentMs).toEqual(expected);
  });

  test("L2: over 100 nodes send 100 heartbeats a second together, however many they are", () => {
    const pulse = new HeartbeatSchedule(1_000, middle);
    expect([1, 100, 101, 1_000].map((count) => pulse.intervalMs(count))).toEqual([
      1_000, 1_000, 1_010, 10_000,
    ]);
  });
});
