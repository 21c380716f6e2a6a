/** The tests of a nats-server under faults, which take minutes: `npm run test:nats-faults`. */
import { defineConfig } from "vitest/config";
import base from "./vitest.nats.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/release/nats-faults/**/*.test.ts"],
    exclude: [],
    // Each keeps a processor busy, and several servers.
    maxWorkers: 1,
    testTimeout: 240_000,
  },
});
