import { expect, onTestFinished, test, vi } from "vitest";
import { microtasks } from "../../test/support/notebook.ts";
import { TrackedRejection } from "../util/waiting/tracked-rejection.ts";
import { RejectionWatcher } from "./rejection-watcher.ts";

const cause = new Error("on purpose");

/** What is told of a refusal once `use` has had it. */
async function toldAfter(use: (refusal: TrackedRejection) => unknown): Promise<unknown[]> {
  const told: unknown[] = [];
  const watch = new RejectionWatcher<string>((...each) => void told.push(each));
  const refusal = new TrackedRejection(cause);
  watch.watch(refusal, "here");
  use(refusal);
  await microtasks();
  return told;
}

test("a refusal that nobody handles is reported once, and does not end the process", async () => {
  const unhandled = vi.fn();
  process.on("unhandledRejection", unhandled);
  onTestFinished(() => void process.off("unhandledRejection", unhandled));
  expect(await toldAfter(() => {})).toEqual([[cause, "here"]]);
  expect(unhandled).not.toHaveBeenCalled();
});

test.each<[string, (refusal: TrackedRejection) => unknown]>([
  ["awaited", async (refusal) => await expect(refusal).rejects.toBe(cause)],
  ["caught", (refusal) => refusal.catch(() => {})],
  ["one of several", (refusal) => Promise.allSettled([Promise.resolve(), refusal])],
  [
    "returned by an asynchronous function",
    async (refusal) => await expect((async () => refusal)()).rejects.toBe(cause),
  ],
  [
    "awaited after another promise",
    async (refusal) => {
      await Promise.resolve();
      await expect(refusal).rejects.toBe(cause);
    },
  ],
])("a refusal that is %s is not reported", async (_, use) => {
  expect(await toldAfter(use)).toEqual([]);
});
