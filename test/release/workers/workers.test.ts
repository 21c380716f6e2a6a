/** The shop at full size. `TEST_SEED` chooses the operator's actions. */
import { test } from "vitest";
import { expectNoLoss, expectSingleRuns } from "../../support/shop/scenarios.ts";

const scale = { orderCount: 20_000, roundCount: 3 };

test("with clean restarts of the workers, no job runs twice", () => expectSingleRuns(scale));

test("every confirmed order has its result or a dead letter, whatever fails", () =>
  expectNoLoss(scale));
