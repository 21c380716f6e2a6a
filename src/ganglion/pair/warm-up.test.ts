import process from "node:process";
import { expect, test, vi } from "vitest";
import { warmUp } from "./warm-up.ts";

test("the warm-up message arrives, and leaves nothing behind", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  // What other files have left may end meanwhile.
  const before = new Set(process.getActiveResourcesInfo());
  expect(warmUp()).toEqual(new Uint8Array(1));
  // What it left for the end of the tick has run by then.
  await new Promise((resolve) => setImmediate(resolve));
  const after = process.getActiveResourcesInfo();
  expect(after.filter((kind) => !before.has(kind))).toEqual([]);
  expect(warn).not.toHaveBeenCalled();
});
