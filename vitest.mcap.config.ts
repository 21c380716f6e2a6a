/** The tests that need the Python package mcap, which they install: `npm run test:mcap`. */
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/services/mcap/**/*.test.ts"],
    exclude: [],
    reporters: [new BriefReporter(), caseReporter],
  },
});
