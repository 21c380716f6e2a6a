/** The tests in Chromium and Firefox, which are found or installed before they begin: `npm run test:browsers`. */
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/services/browsers/**/*.test.ts"],
    exclude: [],
    globalSetup: ["test/services/browsers/set-up.ts"],
    reporters: [new BriefReporter(), caseReporter],
  },
});
