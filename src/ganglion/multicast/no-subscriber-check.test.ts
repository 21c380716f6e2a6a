import { expect, test } from "vitest";
import { ManualClock } from "../../../test/support/zmtp/manual-clock.ts";
import { NoSubscriberCheck } from "./no-subscriber-check.ts";

test("each type without a listener is told once, some at a time", () => {
  const clock = new ManualClock();
  const pass = (seconds) => {
    for (let index = 0; index < seconds; index++) clock.advance(1_000);
  };
  const heard = new Set(["dev.B.json"]);
  const told = [];
  const types = new NoSubscriberCheck(
    (topic) => heard.has(topic),
    (topic) => told.push(topic),
    clock,
  );
  for (const topic of ["dev.A.json", "dev.B.json", "dev.C.json"]) types.sent(topic);
  heard.add("dev.C.json");
  pass(2);
  expect(told).toEqual([]);
  pass(60);
  expect(told).toEqual(["dev.A.json"]);

  for (let index = 0; index < 50; index++) types.sent(`dev.${index}.json`);
  pass(3);
  expect(told.length).toBeLessThan(50);
  pass(60);
  expect(told).toHaveLength(51);

  types.sent("dev.D.json");
  types.end();
  expect(told.slice(51)).toEqual(["dev.D.json"]);
  expect(clock.timerCount).toBe(0);
});
