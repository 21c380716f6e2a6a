import type { MonitorEvent, StatusEvent } from "plexo/monitor";
import { expect, test } from "vitest";
import { csvOf, described, message, noonMs, topic } from "../../../test/support/exports.ts";

const key = "A";

/** The cells of each column by its heading, in intervals of ten seconds. */
async function columnsOf(events: MonitorEvent[], rowCount: number, line: object = {}) {
  const span = { fromMs: noonMs, toMs: noonMs + 10_000 * rowCount - 1 };
  const plot = { span, everyMs: 10_000, lines: [{ topic, field: "", name: "x", ...line }] };
  const { lines } = await csvOf(events, { plot });
  const [headings, ...rows] = lines.map((each) => each.replaceAll('"', "").split(",").slice(1));
  return Object.fromEntries(headings.map((name, at) => [name, rows.map((row) => row[at]).join()]));
}

function status(seconds: number, reason: StatusEvent["status"], more: object = {}): StatusEvent {
  const timeMs = noonMs + 1_000 * seconds;
  return {
    kind: "status",
    timeMs,
    topic,
    key,
    sender: "s",
    status: reason,
    sinceMs: timeMs,
    ...more,
  };
}

test("a kept value is weighted by time, and its gap begins when it became stale", async () => {
  const events = [
    message(0, 10, { key }),
    message(18, 20, { key }),
    status(45, "silent", { sinceMs: noonMs + 29_000 }),
    status(50, "fresh"),
  ];
  expect(await columnsOf(events, 7)).toEqual({ "x A": "10,12,20,,,20,20" });
});

test("a kept value ends at a declared age, at dropped messages and during a clock step", async () => {
  const [first, last] = [message(0, 1, { key }), message(80, 2, { key })];
  const loss = {
    kind: "loss",
    timeMs: noonMs + 15_000,
    topic,
    count: 9,
    reason: "history-limit",
  } as const;
  const expected = { "x A": "1,1,,,,,,,2" };
  expect(await columnsOf([first, last], 9, { staleAfterMs: 15_000 })).toEqual(expected);
  expect(await columnsOf([first, loss, last], 9)).toEqual(expected);
  expect(await columnsOf([first, { ...last, clockStepMs: 65_000 }], 9)).toEqual(expected);
});

test("the senders of a durable value share a column with the value in force", async () => {
  const events = [
    described(0, undefined, { kept: { hasKeys: true, isDurable: true } }),
    message(0, 12, { key }),
    message(10, 4, { key, sender: "t" }),
    message(20, 12, { key, role: "snapshot" }),
    status(30, "withdrawn", { sender: "t" }),
  ];
  expect(await columnsOf(events, 4, { key })).toEqual({ x: "12,4,4,12" });
});

test.for([key, undefined])(
  "a boolean with key %s is the share of time that it was true",
  async (each) => {
    const events = [
      message(0, true, { key: each }),
      message(28, false, { key: each }),
      message(30, false, { key: each }),
    ];
    expect(await columnsOf(events, 4, { key: each })).toEqual({ x: "1,1,0.8,0" });
  },
);

test("a slow sensor's readings are joined, except across an outage", async () => {
  const events = [5, 25, 45, 65, 85, 285].map((seconds) => message(seconds, seconds));
  expect(await columnsOf(events, 30)).toEqual({
    x: `5,15,25,35,45,55,65,75,85${",".repeat(20)}285,`,
  });
});

test("units, senders and the values of a split never share a column", async () => {
  const events = [
    message(0, { tank: "A", value: 1, unit: "°C" }),
    message(1, { tank: "A", value: 2, unit: "°F" }),
    message(2, { tank: "B", value: 3, unit: "°C" }),
    message(3, { tank: "B", value: 4, unit: "°C" }, { sender: "t" }),
  ];
  expect(await columnsOf(events, 1, { by: "tank" })).toEqual({
    "x A (°C)": "1",
    "x A (°F)": "2",
    "x B s (°C)": "3",
    "x B t (°C)": "4",
  });
});

test("a restarted program continues its column, but a namesake beside it does not", async () => {
  const programs = ["s", "t"].map(
    (id) =>
      ({ kind: "program", timeMs: noonMs, id, name: "p", host: "h", status: "running" }) as const,
  );
  const events = [...programs, message(0, 1), message(10, 2, { sender: "t" })];
  expect(await columnsOf(events, 2)).toEqual({ x: "1,2" });
  expect(await columnsOf([...events, message(11, 3)], 2)).toEqual({ "x p": "1,3", "x p #2": ",2" });
});

test("a state stays text, and a line without values has an empty column", async () => {
  expect(await columnsOf([message(0, "=1+1", { key })], 2)).toEqual({ "x A": "'=1+1,'=1+1" });
  expect(await columnsOf([], 2)).toEqual({ x: "," });
});
