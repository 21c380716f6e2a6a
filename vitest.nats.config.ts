/** The tests that need a nats-server, which is found or got before they begin: `npm run test:nats`. */
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import base from "./vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/services/nats/**/*.test.ts"],
    exclude: ["test/release/nats-faults/**"],
    globalSetup: ["test/services/nats/set-up.ts"],
    reporters: [new BriefReporter(), caseReporter],
  },
});
