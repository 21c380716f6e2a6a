import { describe, expect, test } from "vitest";
import { RateMeter } from "./rate-meter.ts";

/** A meter with a window of 5 s, and a message of 100 bytes at each time. */
function meterWith(...timesMs) {
  const meter = new RateMeter(5_000);
  for (const timeMs of timesMs) meter.record(100, timeMs);
  return meter;
}

describe("a meter", () => {
  test("gives the rate and the gaps of the last time", () => {
    expect(meterWith(0, 400, 1_000).recent(1_000)).toEqual({
      messages: 3,
      messagesPerSecond: 2,
      bytesPerSecond: 200,
      gapMsMin: 400,
      gapMsMax: 600,
    });
  });

  test("knows no rate after one message, or after several at once", () => {
    expect(meterWith(10).recent(200)).toEqual({ messages: 1 });
    expect(meterWith(10, 10).recent(10)).toEqual({ messages: 2 });
  });

  test("forgets what was before the window, but not in the total", () => {
    const meter = meterWith(0, 10, 20_000, 21_000);
    expect(meter.recent(21_500)).toMatchObject({ messages: 2, gapMsMin: 1_000, gapMsMax: 19_990 });
    expect(meter.total(21_500)).toMatchObject({ messages: 4, gapMsMin: 10, gapMsMax: 19_990 });
  });

  test("counts silence once it is longer than the gaps before", () => {
    const meter = meterWith(0, 1_000, 2_000);
    expect(meter.recent(3_000)).toMatchObject({ messagesPerSecond: 1, gapMsMax: 1_000 });
    expect(meter.recent(4_000)).toMatchObject({ messagesPerSecond: 0.5, gapMsMax: 2_000 });
    expect(meter.recent(9_000)).toEqual({
      messages: 0,
      messagesPerSecond: 0,
      bytesPerSecond: 0,
      gapMsMax: 7_000,
    });
  });

  test("gives the rate of messages that are rarer than the window", () => {
    expect(meterWith(0, 10_000).recent(10_000)).toMatchObject({ messagesPerSecond: 0.1 });
  });
});
