import { expect, test } from "vitest";
import { EventQueue } from "./event-queue.ts";
import { Programs } from "./programs.ts";

test("a program is described once a whole description follows a partial one", () => {
  const ignore = () => {};
  const programs = new Programs(new EventQueue(ignore, ignore), () => false);
  const isDescribedAfter = (node) => {
    programs.compare({ all: () => [{ sender: "s", value: { kind: "node", ...node } }] });
    return programs.isDescribed("s");
  };
  expect([{ isPartial: true }, {}].map(isDescribedAfter)).toEqual([false, true]);
});
