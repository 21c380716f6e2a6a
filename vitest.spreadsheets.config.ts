/** The tests that read exports with LibreOffice, which is found or installed first: `npm run test:spreadsheets`. */
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/release/spreadsheets/**/*.test.ts"],
    exclude: [],
    globalSetup: ["test/support/set-up/libreoffice.ts"],
    reporters: [new BriefReporter(), caseReporter],
  },
});
