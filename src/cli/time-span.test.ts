import { expect, test } from "vitest";
import { parseTimePoint, resolveTimeSpan, warningsOfZone } from "./time-span.ts";

const firstMs = Date.UTC(2026, 2, 1, 12);
const span = (from, to?) =>
  resolveTimeSpan(
    { from: from && parseTimePoint(from), to: to && parseTimePoint(to) },
    { firstMs, lastMs: firstMs + 3_600_000 },
  );

test("a time is an offset from the start or the end, or an ISO time", () => {
  expect(span("90s", "-5m")).toEqual({ fromMs: firstMs + 90_000, toMs: firstMs + 3_300_000 });
  expect(span("2026-03-01T13:30+01:00")).toEqual({ fromMs: firstMs + 1_800_000 });
  expect(span("-2d")).toEqual({});
  expect(parseTimePoint("2026-03-01").offsetMs).toBe(new Date(2026, 2, 1).getTime());
});

test("a local time causes a warning if the output has another zone", () => {
  const from = parseTimePoint("2026-03-01T08:00");
  const to = parseTimePoint("2026-03-01T10:00Z");
  expect(warningsOfZone({ from, to, timeZone: "Pacific/Marquesas" })).toEqual([
    expect.stringMatching(/^--from .* write 2026-03-01T08:00-09:30$/),
  ]);
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  expect(warningsOfZone({ from, to, timeZone })).toEqual([]);
});

test("an offset excludes the periods of a wrong clock, and an ISO time can select them", () => {
  const lastMs = firstMs + 3_600_000;
  const periods = [5, firstMs, lastMs, 2 * firstMs].map((ms) => ({ firstMs: ms, lastMs: ms }));
  const resolve = (name, text) =>
    resolveTimeSpan({ [name]: parseTimePoint(text) }, { firstMs, lastMs, periods });
  expect(resolve("from", "-1s")).toEqual({ fromMs: lastMs - 1_000, toMs: lastMs });
  expect(resolve("to", "1s")).toEqual({ fromMs: firstMs, toMs: firstMs + 1_000 });
  expect(resolve("to", "1971-01-01T00:00Z")).toEqual({ toMs: Date.UTC(1971, 0) });
});

test("an offset has the units of any duration", () => {
  expect(["15min", "-1w"].map(parseTimePoint)).toEqual([
    { origin: "start", offsetMs: 900_000 },
    { origin: "end", offsetMs: -604_800_000 },
  ]);
});

test.each(["13:00+0100", "13:00+01", "06:30-0530", "06:30-05:30", "12:00Z"])(
  "%s is noon in UTC",
  (time) => expect(parseTimePoint(`2026-03-01T${time}`).offsetMs).toBe(firstMs),
);

test.each([
  "--5m",
  "2026-03-01T13:00+100",
  "",
  "soon",
  "5 m",
  "2026-02-30",
  "2026-13-01",
  "2026-03-01T25:00",
  "14:30",
])("%j is refused", (text) => expect(() => parseTimePoint(text)).toThrow(/is not a time such as/));

test("a span outside the recording, or a reversed one, is refused", () => {
  expect(() => span("2h")).toThrow(/--from is after the end; the recording lasts from 2026/);
  expect(() => span(undefined, "-2h")).toThrow(/--to is before the start/);
  expect(() => span("2m", "1m")).toThrow(/--to is before --from/);
});
