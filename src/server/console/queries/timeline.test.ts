import { expect, test } from "vitest";
import { History } from "../history/index.ts";
import { timeline } from "./timeline.ts";

test("a program that has outlived a restart of the logger has not closed", () => {
  const history = new History();
  const statuses = ["joined", "closed", "joined", "silent", "joined", "closed"] as const;
  for (const [timeMs, status] of statuses.entries())
    history.add({ kind: "program", timeMs, id: "a1", name: "shed", host: "pi", status });
  const { marks } = timeline([history], { firstMs: 0, nowMs: 9 }, { bucketCount: 1 });
  expect(marks.map(({ timeMs, text }) => `${timeMs} ${text}`)).toEqual([
    "0 shed joined",
    "3 shed fell silent",
    "4 shed joined",
    "5 shed closed",
  ]);
});
