/** The scenario with the real Home Assistant. run.js starts it inside a network namespace. */
import { defineConfig } from "vitest/config";
import base from "../../../vitest.config.ts";

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    include: ["test/release/home-assistant/scenario.ts"],
    // Each test builds on the one before it.
    bail: 1,
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 90_000, interval: 100 } },
    reporters: ["verbose"],
  },
});
