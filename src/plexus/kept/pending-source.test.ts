import { expect, test } from "vitest";
import { PendingSource } from "./pending-source.ts";

test("whoever waits for `ready` keeps the process alive until then", async () => {
  const countTimers = () => {
    return process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
  };
  const before = countTimers();
  const own = { keys: [], keyCount: 0, current: () => undefined };
  let come;
  const source = new PendingSource(new Promise((resolve) => (come = resolve)), own);
  expect(countTimers()).toBe(before);
  const { ready } = source;
  expect(countTimers()).toBe(before + 1);
  come({ ready: Promise.resolve("done") });
  expect(await ready).toBe("done");
  await Promise.resolve();
  expect(countTimers()).toBe(before);
});
