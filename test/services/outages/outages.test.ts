/** The release step `outages` has longer outages, on every route. */
import { test } from "vitest";
import { expectLogSurvivesOutages } from "./scenario.ts";

test(
  "the log has each reading once and on time after short outages",
  { timeout: 300_000 },
  (context) =>
    expectLogSurvivesOutages(context, "a mesh with a key", {
      linkDropsMs: [3_000],
      restartMs: 1_000,
      untilKillMs: 1_000,
    }),
);
