/** The tests that need mosquitto, which is found or fetched before they begin: `npm run test:mqtt`. */
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/services/mqtt/**/*.test.ts"],
    exclude: [],
    globalSetup: ["test/services/mqtt/set-up.ts"],
    reporters: [new BriefReporter(), caseReporter],
  },
});
