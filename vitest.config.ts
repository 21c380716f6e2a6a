/** All tests that vitest runs. CONTRIBUTING.md says where a new test belongs. */
import { availableParallelism } from "node:os";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { BriefReporter } from "./scripts/brief-reporter.js";
import { caseReporter } from "./scripts/case-reporter.js";
import { entryPoints, sourceOf } from "./scripts/entry-points.js";
import { moduleCacheKey } from "./scripts/module-cache-key.js";
import { fileTimesReporter } from "./scripts/step-times.js";

// A test imports "plexo" as users do and gets src: of what the package exports, what it is built from.
const alias = entryPoints.map(({ specifier, name }) => ({
  find: new RegExp(`^${specifier}$`),
  replacement: fileURLToPath(new URL(`src/${sourceOf(name)}.ts`, import.meta.url)),
}));

const setUp = (name: string): string => `test/support/vitest/${name}.ts`;

/** These tests wait for sockets and programs most of the time. A timeout only ends a test that hangs. */
const withIo = {
  maxWorkers: availableParallelism() + 2,
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  // With this variable, Node 20 parses all root certificates at each start, which then costs four times as much.
  env: { NODE_EXTRA_CA_CERTS: "" },
};

/** test/integration/codec/realm.test.ts runs one file of codec tests in this way. */
const usesThreads = process.argv.includes("--pool=vmThreads");

/** Home Assistant scans its network. Its run.js sets this variable, inside a network namespace. */
const isIsolated = process.env["NETWORK_IS_ISOLATED"] === "true";

const projects: NonNullable<TestProjectInlineConfiguration["test"]>[] = [
  {
    name: "unit",
    include: [
      "{src,console,demo,scripts}/**/*.test.ts",
      "test/{unit,simulation,fuzz}/**/*.test.ts",
    ],
    setupFiles: [setUp("forbid-io")],
    maxWorkers: availableParallelism(),
    // On a busy machine, a computation of one second can take ten.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
  },
  { name: "smoke", include: ["test/integration/smoke/*.test.ts"], ...withIo },
  {
    name: "integration",
    include: ["test/integration/**/*.test.ts"],
    exclude: ["test/integration/smoke/**"],
    ...withIo,
    // These start no server or browser, and so leave the processors idle even more.
    maxWorkers: availableParallelism() + 4,
  },
  {
    name: "services",
    include: ["test/services/**/*.test.ts"],
    globalSetup: [setUp("install-programs")],
    ...withIo,
  },
  {
    name: "release",
    include: [
      isIsolated
        ? "test/release/home-assistant/{scenario,templates,comparison}.ts"
        : "test/release/**/*.test.ts",
    ],
    globalSetup: [setUp("install-programs")],
    // Each file keeps the processors busy, with several servers or hosts.
    maxWorkers: 1,
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 90_000, interval: 100 } },
  },
];

export default defineConfig({
  resolve: { alias },
  plugins: [moduleCacheKey],
  test: {
    // One project after the other, so that no computation runs beside tests that depend on real time.
    projects: projects.map((test, groupOrder) => ({
      extends: true,
      test: { ...test, sequence: { groupOrder } },
    })),
    setupFiles: usesThreads ? [] : [setUp("each-file"), setUp("preload")],
    // vitest does not pass its option --exclude on to projects.
    exclude: ["**/node_modules/**", ...(process.env["TEST_EXCLUDE"]?.split(" ") ?? [])],
    tags: [
      {
        name: "long",
        description: "takes seconds; left out of `npm test`, and on other versions of Node",
        timeout: 240_000,
      },
      { name: "node", description: "a long one that runs on other versions of Node too" },
    ],
    // Files share a worker and the modules that it has loaded. With a new worker for each file, half of
    // the time goes to loading.
    isolate: false,
    // Later runs reuse the compiled modules. The cache is in node_modules, so `npm ci` empties it.
    experimental: { fsModuleCache: true },
    // Most code runs only a few times here. V8 compiles it at its first call then, which is cheaper than to
    // interpret it, and collects young objects less often. Threads do not take these flags.
    execArgv: usesThreads ? [] : ["--always-sparkplug", "--max-semi-space-size=64"],
    // A report has only the first line of a failure, which must not shorten a value to "[ Array(1) ]".
    chaiConfig: { truncateThreshold: 1000 },
    restoreMocks: true,
    silent: "passed-only",
    reporters: [new BriefReporter(), caseReporter, fileTimesReporter],
  },
});
