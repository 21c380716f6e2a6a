/** The scenarios mostly wait, so they run side by side. */
import { test } from "vitest";
import { routes } from "../../services/outages/installation.ts";
import { expectLogSurvivesOutages } from "../../services/outages/scenario.ts";

// The kill follows one flush.
const durations = { linkDropsMs: [3_000, 40_000], restartMs: 5_000, untilKillMs: 65_000 };

test.concurrent.for(routes)(
  "%s gives the log each reading once and on time",
  { timeout: 900_000 },
  (route, context) => expectLogSurvivesOutages(context, route, durations),
);
