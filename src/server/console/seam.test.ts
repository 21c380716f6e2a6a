import { expect, test } from "vitest";
import { openHistory, startMs, topic } from "../../../test/support/console/events.ts";
import { seamOf } from "./seam.ts";

test("the log does not repeat the readings of senders that the live history has forgotten", () => {
  const { history, send } = openHistory();
  const times = Array.from({ length: 20 }, (_, index) => 100 * index);
  for (const ms of times) send(ms, { degrees: 4 }, { key: "A", sender: `run ${ms}` });
  const seam = seamOf(() => history, startMs);
  const isLive = (ms) =>
    seam.isLive({ kind: "message", timeMs: startMs + ms, topic, key: "A", sender: `run ${ms}` });
  expect([-100, ...times].filter(isLive)).toEqual(times);
});
