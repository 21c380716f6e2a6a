/** A short run of the shop. The release step `workers` runs it with 20,000 orders. */
import { test } from "vitest";
import { expectNoLoss, expectSingleRuns } from "../../support/shop/scenarios.ts";

const scale = { orderCount: 1_600, roundCount: 1 };

test("with clean restarts of the workers, no job runs twice", { timeout: 240_000 }, () =>
  expectSingleRuns(scale),
);

test(
  "every confirmed order has its result or a dead letter, whatever fails",
  { timeout: 240_000 },
  () => expectNoLoss(scale),
);
