import { expect, test } from "vitest";
import { History } from "../history/index.ts";
import { OfflineTypes } from "./offline-types.ts";

test("a type goes a minute after its subscriber has returned without it", () => {
  const topic = "dev.plant.Alarm.json";
  const history = new History({});
  let nowMs = 1_000;
  const offline = new OfflineTypes(history, () => nowMs);
  const report = (status) =>
    history.add({ kind: "program", timeMs: nowMs, id: "a1", name: "plant", host: "pi", status });
  report("running");
  history.add({ kind: "type", timeMs: nowMs, topic });
  offline.update([{ topic, listeners: [{ node: "a1" }] }]);
  for (const status of ["silent", "joined"]) {
    nowMs += 100_000;
    report(status);
    offline.update([]);
    expect(offline.has(topic)).toBe(true);
  }
  nowMs += 60_000;
  expect(offline.has(topic)).toBe(false);
  history.close();
});
