import { expect, test } from "vitest";
import { SenderLiveness } from "./sender-liveness.ts";

const deadlines = {
  deadline: {},
  covered: { isCovered: true },
  paused: { isPaused: true },
};

/** Runs events after a first heartbeat. Each deadline passes at its time; the other events take 1 ms. */
function after(events) {
  const liveness = new SenderLiveness();
  let nowMs = 0;
  for (const kind of ["heartbeat", ...events.split(", ")]) {
    if (kind in deadlines) {
      nowMs = liveness.state.deadlineMs;
      const facts = { isCovered: false, isPaused: false, isLate: liveness.isLate };
      liveness.handle({ kind: "deadline", ...facts, ...deadlines[kind] }, nowMs);
      continue;
    }
    const isLate = kind === "late heartbeat";
    if (isLate || kind === "heartbeat") liveness.measureHeartbeat(1_000, isLate ? 9_000 : 0, nowMs);
    liveness.handle({ kind: isLate ? "heartbeat" : kind }, nowMs++);
  }
  const { name, reason } = liveness.state;
  return name === "stale" ? `${reason} at ${Math.round(nowMs / 100) / 10} s` : name;
}

test.each([
  ["deadline", "overdue"],
  ["deadline, deadline", "silent at 3.6 s"],
  ["deadline, message", "alive"],
  ["deadline, deadline, message", "alive"],
  ["deadline, paused, deadline, deadline", "silent at 4.7 s"],
  ["covered, covered", "covered"],
  ["covered, route-lost, deadline, deadline", "silent at 5.1 s"],
  ["route-lost, message", "alive"],
  ["probed", "cut-off"],
  ["probed, message", "cut-off"],
  ["probed, paused", "cut-off"],
  ["probed, sign", "alive"],
  ["probed, unreachable", "connection-lost at 0 s"],
  ["probed, heartbeat, unreachable", "alive"],
  ["probed, deadline, deadline", "connection-lost at 1.6 s"],
  ["probed, unreachable, message", "connection-lost at 0 s"],
  ["deadline, probed, deadline", "connection-lost at 3.6 s"],
  ["close-notice, sign, message, route-lost, probed, unreachable", "closed at 0 s"],
  ["late heartbeat, sign, paused, covered", "delayed at 3.6 s"],
  ["late heartbeat, deadline, heartbeat", "alive"],
  ["backlog", "delayed at 0 s"],
])("after a heartbeat and %s, a sender is %s", (events, expected) => {
  expect(after(events)).toBe(expected);
});

test("a sender whose first heartbeat is late has a deadline", () => {
  const liveness = new SenderLiveness();
  expect(liveness.measureHeartbeat(1_000, 9_000, 0)).toBe("late");
  liveness.handle({ kind: "heartbeat" }, 0);
  expect(liveness.state).toEqual({ name: "alive", deadlineMs: 3_500 });
});
