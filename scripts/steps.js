/**
 * The steps of `.ci/run` and of `npm run test:release`, and what each of them proves. Stages run one after the
 * other, and the steps of a stage at the same time. A step that depends on real time shares its stage with no
 * step that computes, unless that has the lowest priority.
 */
import { randomInt } from "node:crypto";

/**
 * @typedef {object} Step
 * @property {string} name
 * @property {string} proves What holds if it passes.
 * @property {string} command For a POSIX shell.
 * @property {number} minutesMax Ends a step that hangs. Far more than it takes on two cores.
 * @property {boolean} [hasReport] False if the command writes no cases to the file that CASE_REPORT names.
 * @property {boolean} [runsOnlyIfNamed] True if it judges a test, a model or a benchmark, and not the product.
 */

/** `npm run …` in several steps at once would each check the build. */
const vitest = "node node_modules/vitest/vitest.mjs run";
/** Their long tests take half of the time of all. The release step `seeds` runs them. */
const heaviest = "why/timing|ganglion/memory|conformance/text-formats|fuzz/fuzzer";
/** vitest would import all files to find the tag. */
const filesWithLongTests = `$(grep -rlE --include='*.test.ts' 'tags:.*"long"|@module-tag long' src console demo scripts test | grep -vE '${heaviest}')`;
/** Each step is a session, and Linux may share the processors among sessions before it looks at `nice`. */
const whenIdle = "{ echo 19 > /proc/self/autogroup; } 2>/dev/null; nice -n 19";
/** Runs a command that sees only its own ports and processes. */
const isolated = `unshare --net --pid --kill-child --mount-proc sh -c 'ip link set lo up && "$@"; exit' sh`;
const simulate = "node build/test/simulation/main.js";
const fuzz = "node build/test/fuzz/main.js";
const interop = "node build/test/services/interop/main.js";

/**
 * Seeds, counts and the versions of libraries are fixed, so that the result does not depend on the day.
 * @type {readonly (readonly Step[])[]}
 */
const ciStages = [
  [
    {
      name: "cit",
      proves: "the README's test command passes with an empty npm cache",
      command: `cache=$(mktemp -d); trap 'rm -rf "$cache"' EXIT; npm_config_cache=$cache npm cit`,
      minutesMax: 15,
    },
  ],
  [
    {
      name: "check",
      proves: "types, lint, format, exports, the packed tarball and the API reference are in order",
      command: "npm run check",
      minutesMax: 15,
    },
    {
      name: "peers",
      proves: "the peers of the interop tests can be installed",
      command: `${interop} --quick --set-up`,
      minutesMax: 20,
      hasReport: false,
    },
  ],
  [
    {
      name: "integration",
      proves: "transports, examples and the command work with real sockets and processes",
      command: "npm run test:integration --",
      minutesMax: 25,
    },
  ],
  [
    {
      name: "demo",
      proves: "the demo loses no message",
      command: "npm run demo",
      minutesMax: 5,
      hasReport: false,
    },
    {
      name: "nodes",
      proves: "`npm test` passes on the newest Node, and sockets and codecs work on the two newest",
      command: "node scripts/test-nodes.js",
      minutesMax: 15,
    },
  ],
  [
    {
      name: "python",
      proves: "the Python client installs, passes ruff and mypy, and works with `plexo serve`",
      command: "node scripts/test-python.js",
      minutesMax: 15,
    },
  ],
  [
    {
      name: "services",
      proves: "plexo works with NATS, mosquitto, browsers and other programs, and as a package",
      command: "npm run test:services --",
      minutesMax: 30,
    },
  ],
  [
    {
      name: "interop",
      proves: "the previous release, pyplexo, pyzmq, libzmq and Rust work with this version",
      command: `${interop} --quick`,
      minutesMax: 20,
    },
    {
      name: "long",
      proves: "the unit tests that `npm test` leaves out pass, except the heaviest",
      command: `${whenIdle} ${vitest} --project unit --tags-filter=long ${filesWithLongTests}`,
      minutesMax: 15,
    },
  ],
];

/** New in each run. Each step prints its command, and so the seed that repeats a failure. */
const seed = randomInt(2 ** 31);

/** @type {readonly (readonly Step[])[]} */
const releaseStages = [
  {
    name: "seeds",
    proves: "all unit tests pass with a new seed, and with all tries of their properties",
    command: `TEST_SEED=${seed} ${vitest} --project unit`,
    minutesMax: 20,
  },
  {
    name: "fuzz",
    proves: "new inputs break no decoder",
    command: `${fuzz} --seed ${seed} --seconds 60`,
    minutesMax: 10,
  },
  ...Object.entries({ agreement: 8_000, kept: 400, requests: 3_000 }).map(([name, count]) => ({
    name,
    proves: `the protocol keeps its guarantees in ${count} simulated schedules with faults`,
    command: `${simulate} ${name} --first-seed ${seed} --schedules ${count}`,
    minutesMax: 20,
  })),
  ...Object.entries({
    agreement: "",
    kept: " --first-seed 1 --schedules 200",
    requests: " --first-seed 1 --schedules 1000",
  }).map(([name, options]) => ({
    name: `mutate-${name}`,
    proves: `the simulation "${name}" fails if a rule of its protocol is broken`,
    command: `${simulate} ${name} --mutations${options}`,
    minutesMax: 40,
    runsOnlyIfNamed: true,
  })),
  {
    name: "model",
    proves: "the agreement on addresses is right in every state of a small network, by Spin",
    command: "node build/test/release/model/main.js",
    minutesMax: 40,
    runsOnlyIfNamed: true,
  },
  {
    name: "nodes",
    proves: "all that uses a module of Node works on the other supported versions",
    command: "node scripts/test-nodes.js --all",
    minutesMax: 40,
  },
  {
    name: "pythons",
    proves: "the Python client works on the oldest and newest Python, with old and new libraries",
    command: "node scripts/test-pythons.js",
    minutesMax: 20,
  },
  {
    name: "runtimes",
    proves: "all transports without a broker work in Bun and Deno",
    command: "node scripts/test-runtimes.js",
    minutesMax: 10,
  },
  {
    name: "platforms",
    proves: "`npm test`, `npm start` and the mesh work under imitated rules of macOS and Windows",
    command: `${isolated} node scripts/test-platforms.js`,
    minutesMax: 30,
  },
  {
    name: "oldest-libraries",
    proves: "codecs and WebSocket work with the oldest libraries that package.json allows",
    command: "node scripts/test-peers.js",
    minutesMax: 10,
  },
  {
    name: "newest-libraries",
    proves: "codecs, WebSocket and NATS work with what the registry has now",
    command: "node scripts/test-peers.js --newest",
    minutesMax: 10,
  },
  {
    name: "interop",
    proves: "all cases pass, also between foreign peers and between hosts with losses",
    command: interop,
    minutesMax: 30,
  },
  ...Object.entries({
    "nats-faults": "no message is lost when NATS servers and programs are killed under load",
    "nats-cluster": "no confirmed setting or job is missing after a leader's crash and a deploy",
    "client-jobs":
      "each confirmed job of 100 clients is stored once and booked, while replicas and the quorum fail",
    brokers:
      "a plant with restricted logins works on HiveMQ, and both brokers conform with logins and far away",
    "mqtt-bursts": "retained messages arrive from a default mosquitto, or an incident says why not",
    browsers: "pages work in Firefox, with React, Vue and Svelte, and in throttled tabs",
    spreadsheets: "LibreOffice reads exports as they are meant, and finds no formula in them",
    clients: "generated Python, Go and TypeScript clients work, and schemathesis finds no mismatch",
    jest: "the manual's settings let Jest test a CommonJS project that uses plexo",
    alarms: "the example alerts of Prometheus fire at a webhook, and resolve",
    "raspberry-pi":
      "the guide's brewery works on two hosts and four firmwares, through a power cut",
    outages:
      "the log has each reading once and on time after link drops, kills and old clocks; settings and cards survive power cuts",
    diagnosis:
      "`doctor` and `why` find causes between hosts, and the commands of `doctor` open each firewall",
    interfaces:
      "a multicast node returns to its peers after an outage, and awaits a named interface",
    mesh: "`mesh://` works behind firewalls and NAT, across VLANs and VPNs, and on Wi-Fi",
    "slow-link":
      "a stop passes images on a slow link, and a short-lived sender loses nothing on a poor one",
    windows: "transports, a store, the log and Python's private server work under Wine",
  }).map(([name, proves]) => ({
    name,
    proves,
    command: `${vitest} --project release test/release/${name}/`,
    minutesMax: 20,
  })),
  {
    name: "settings",
    proves: "every reader has the last confirmed setting after faults",
    command: `TEST_SEED=${seed} ${vitest} --project release test/release/settings/`,
    minutesMax: 30,
  },
  {
    name: "workers",
    proves:
      "no confirmed order is lost in deploys, or while workers and servers of a NATS cluster fail",
    command: `TEST_SEED=${seed} ${vitest} --project release test/release/workers/`,
    minutesMax: 20,
  },
  {
    name: "oldest-nats",
    proves: "the NATS tests of CI also pass on the system's nats-server, which is 2.9 on Debian 12",
    command: `TEST_NATS=system ${vitest} --project services test/services/nats/`,
    minutesMax: 20,
  },
  {
    name: "home-assistant",
    proves:
      "a real Home Assistant shows and commands announced types, and reads devices as plexo does",
    command: "node test/release/home-assistant/run.js",
    minutesMax: 20,
  },
  {
    name: "hosts",
    proves: "multicast works between hosts, with faults in their network",
    command: "node build/test/release/hosts/main.js",
    minutesMax: 10,
  },
  {
    name: "kept-processes",
    proves: "subscribers have the kept values while programs are killed, paused and restarted",
    command: `node build/test/release/kept-processes/main.js --seed ${seed} --seconds 60`,
    minutesMax: 30,
  },
  {
    name: "brewery",
    proves: "fresh values are true and requests run at most once, while an operator disturbs all",
    command: `node build/test/release/brewery/main.js --seed ${seed} --minutes 30`,
    minutesMax: 90,
  },
  {
    name: "brewery-bugs",
    proves: "the brewery test finds each of the bugs that are planted in a copy of the package",
    command: `node build/test/release/brewery/planted.js --seed ${seed}`,
    minutesMax: 90,
    runsOnlyIfNamed: true,
  },
  {
    name: "soak",
    proves: "memory does not grow with messages and reconnects",
    command: "npm run bench -- soak --quick",
    minutesMax: 10,
    hasReport: false,
  },
  {
    name: "bench",
    proves: "the benchmarks run; their figures are not judged",
    command: "npm run bench -- --quick",
    minutesMax: 20,
    runsOnlyIfNamed: true,
    hasReport: false,
  },
].map((step) => [step]);

/** @param {string | undefined} suite "ci" or "release". */
export function stagesOf(suite) {
  return suite === "release" ? releaseStages : ciStages;
}

/**
 * The steps that run if none is named.
 * @param {string | undefined} suite
 */
export function defaultNamesOf(suite) {
  return stagesOf(suite)
    .flat()
    .filter(({ runsOnlyIfNamed }) => runsOnlyIfNamed !== true)
    .map(({ name }) => name);
}
