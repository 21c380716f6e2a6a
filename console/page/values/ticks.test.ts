import { expect, onTestFinished, test, vi } from "vitest";
import { timeTicks, valueTicks } from "./ticks.ts";

// biome-ignore format: one case in two lines
test.each([
  ["today", "Europe/Berlin", "2026-12-21T13:50", "2026-12-21T15:00",
    "14:00|14:15|14:30|14:45|15:00"],
  ["midnight", "Asia/Kathmandu", "2026-12-19T21:30", "2026-12-20T02:00",
    "22:00 Dec 19|23:00|00:00 Dec 20|01:00|02:00"],
  ["a skipped hour", "Europe/Berlin", "2026-03-29T00:00", "2026-03-29T06:00",
    "00:00 Mar 29|01:00|03:00 UTC+2|04:00|05:00|06:00"],
  ["a repeated hour", "Europe/Berlin", "2026-10-25T00:00", "2026-10-25T04:00",
    "00:00 Oct 25|01:00|02:00|02:00 UTC+1|03:00|04:00"],
  ["a day of 25 hours", "Europe/Berlin", "2026-10-25T00:00", "2026-10-26T00:00",
    "00:00 Oct 25|06:00 UTC+1|12:00|18:00|00:00 Oct 26"],
  ["days", "Europe/Berlin", "2026-10-23T12:00", "2026-10-27T12:00",
    "Oct 24 Sat|Oct 25 Sun|Oct 26 Mon|Oct 27 Tue"],
  ["a day without midnight", "America/Santiago", "2026-09-04T12:00", "2026-09-08T12:00",
    "Sep 5 Sat|Sep 6 Sun|Sep 7 Mon|Sep 8 Tue"],
  ["weeks", "America/New_York", "2026-10-20T12:00", "2026-11-19T12:00",
    "Oct 26 Mon|Nov 2 Mon|Nov 9 Mon|Nov 16 Mon"],
  ["months", "America/New_York", "2025-10-20T12:00", "2026-02-19T12:00",
    "Nov 2025|Dec 2025|Jan 2026|Feb 2026"],
])("the time axis of %s in %s", (_, zone, from, to, labels) => {
  vi.stubEnv("TZ", zone);
  vi.setSystemTime("2026-12-21T18:00:00Z");
  onTestFinished(() => void vi.unstubAllEnvs().useRealTimers());
  const ticks = timeTicks(Date.parse(from), Date.parse(to), 6);
  expect(ticks.map(({ label }) => label.replace("\n", " ")).join("|")).toBe(labels);
});

test.each([
  [0.9e-11, 3.1e-11, ["1e-11", "2e-11", "3e-11"]],
  [1013.05, 1013.35, ["1,013.1", "1,013.2", "1,013.3"]],
  [48.1371535, 48.1371562, ["48.137154", "48.137155", "48.137156"]],
  [10.5, 19.5, ["12", "14", "16", "18"]],
  [-0.35, 0.25, ["-0.2", "0", "0.2"]],
])("the value axis from %d to %d", (low, high, labels) => {
  expect(valueTicks(low, high, 4).map(({ label }) => label)).toEqual(labels);
});

test("a short axis has at least two labels, whatever its range", () => {
  const fromMs = Date.parse("2026-10-20T12:34:56Z");
  for (let span = 100; span < 1e11; span *= 1.3) {
    expect(timeTicks(fromMs, fromMs + span, 2).length).toBeGreaterThanOrEqual(2);
    expect(valueTicks(1_234, 1_234 + span, 2).length).toBeGreaterThanOrEqual(2);
  }
});
