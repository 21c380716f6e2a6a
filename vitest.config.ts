import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import { leftOut } from "./scripts/left-out.js";

// A test imports "plexo" as users do and gets src: of what the package exports, what it is built from.
const manifest = JSON.parse(readFileSync("package.json", "utf8")) as {
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
};
const alias = Object.entries(manifest.exports).flatMap(([key, target]) => {
  if (typeof target === "string") return [];
  const source = target.default.replace("./dist/", "./src/").replace(/\.js$/, ".ts");
  return {
    find: new RegExp(`^${key.replace(".", "plexo")}$`),
    replacement: fileURLToPath(new URL(source, import.meta.url)),
  };
});

export default defineConfig({
  resolve: { alias },
  test: {
    include: [
      "src/**/*.test.ts",
      "console/**/*.test.ts",
      "test/**/*.test.ts",
      "scripts/**/*.test.ts",
    ],
    exclude: [
      "test/services/browsers/**",
      "test/services/interop/**",
      "test/services/mcap/**",
      "test/services/mqtt/**",
      "test/services/nats/**",
      "test/release/spreadsheets/**",
    ],
    setupFiles: ["test/support/fixed-chance.ts", "test/support/warnings.ts"],
    tags: [
      {
        name: "long",
        description: "takes many seconds, and finds what seldom breaks; left out of `npm test`",
      },
      {
        name: "node",
        description:
          "a long one that other versions of Node may break: `npm run test:nodes` has it too",
      },
    ],
    // No test is meant to take a second; on a machine that does much else, one may take many.
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    // Most wait for sockets and programs most of the time: with one worker for each processor but one,
    // the default, all take twice as long on a machine of two.
    maxWorkers: availableParallelism() + 1,
    // Modules of ours keep no state, so that files can share a worker and what it has loaded: with a
    // fresh one for each file, half of the time went to loading.
    isolate: false,
    // Most code runs only a few times here. V8 compiles it at its first call then, which is cheaper than to
    // interpret it, and collects young objects less often.
    execArgv: ["--always-sparkplug", "--max-semi-space-size=64"],
    restoreMocks: true,
    silent: "passed-only",
    reporters: [new BriefReporter(), leftOut, caseReporter],
  },
});
