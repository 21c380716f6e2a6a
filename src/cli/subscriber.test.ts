import { expect, test } from "vitest";
import { Subscriber } from "./subscriber.ts";

const idle = { node: "office", reactantCount: 1, deliveredCount: 0, waitingCount: 0 };

test.each([0, 30])("silence after %i earlier refusals is no refusal", (refusedCount) => {
  const subscriber = new Subscriber(idle, refusedCount);
  expect(subscriber.verdictBy(idle, refusedCount, 4_000)).toBeUndefined();
  expect(subscriber.verdictBy(idle, refusedCount, 5_000)).toBe("unknown");
});
