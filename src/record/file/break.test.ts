import { expect, test } from "vitest";
import { message, startMs } from "../../../test/support/recording-files.ts";
import { Change } from "./break.ts";

const kept = (key, sender) => message(0, { key, sender, role: "snapshot" });

test("a value that ends in a break is superseded only if a new sender has its key", () => {
  const before = [kept("A", "old"), kept("B", "old"), kept("C", "old"), kept("C", "other")];
  const change = new Change(before, startMs);
  for (const event of [kept("A", "restarted"), kept("C", "other")]) change.continueWith(event);
  const ended = change.events.filter(({ status }) => status === "withdrawn");
  expect(ended.map(({ key, isSuperseded = false }) => [key, isSuperseded])).toEqual([
    ["A", true],
    ["B", false],
    ["C", false],
  ]);
});

test("values are stale from the start of a break, and end with their program at its end", () => {
  const value = kept("A", "old");
  const program = { kind: "program", timeMs: startMs, id: "old", name: "probe", host: "pi" };
  const lastMs = startMs - 1_000;
  const change = new Change([{ ...program, status: "running" }, value], lastMs);
  change.continueWith(kept("A", "restarted"));
  const about = { kind: "status", topic: value.topic, key: "A", sender: "old" };
  expect(change.events).toEqual([
    { ...about, status: "connection-lost", timeMs: lastMs, sinceMs: lastMs },
    { ...about, status: "withdrawn", timeMs: startMs, isSuperseded: true },
    { ...program, status: "closed" },
  ]);
});
