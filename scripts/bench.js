/** `npm run bench -- [NAME] [ARGUMENT…]`: runs a benchmark from the last build. */
import { spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";

/**
 * @typedef {object} Benchmark
 * @property {string} about Its line in the help.
 * @property {boolean} [needsRivals] True if it imports a library of bench/package.json.
 * @property {readonly string[]} [command] The arguments of Node; by default `build/bench/NAME.js`.
 */

/**
 * The parts of bench/main.ts.
 * @type {Readonly<Record<string, Benchmark>>}
 */
const mainParts = {
  quickstart: {
    about: "the CPU time of a message with zod on a mesh, beside nats.js and a socket",
  },
  "in-process": { about: "delivery beside EventEmitter, mitt and RxJS", needsRivals: true },
  types: { about: "in-process delivery with many types" },
  codec: { about: "JSON decoding with schema validation, beside JSON.parse" },
  formats: { about: "the speed and message size of each codec" },
  pair: { about: "a TCP pair beside ZeroMQ, NATS and pyplexo" },
  "pub-sub": { about: "pub/sub beside ZeroMQ, NATS and pyplexo" },
  "start-up": { about: "the time to import plexo in a new process" },
  "cold-start": { about: "the time from the start of two programs to their first message" },
};

/** @type {Readonly<Record<string, Benchmark>>} */
const others = {
  nats: { about: "nats-server with plexo and with nats.js alone" },
  "nats-requests": {
    about: "the CPU time of requests and streamed replies, beside nats.js (Linux)",
  },
  workers: { about: "a JetStream worker that publishes a result for each job, beside nats.js" },
  fleet: { about: "what nats-server delivers to 10, 100 and 1,000 programs, beside nats.js" },
  mqtt: { about: "mosquitto with plexo and with MQTT.js alone" },
  validated: { about: "kept, validated messages beside nats.js, MQTT.js and NATS key-value" },
  websocket: {
    about: "a page in Chromium and up to 10,000 clients, beside Socket.IO and bare ws",
    needsRivals: true,
  },
  "client-payloads": {
    about: "the CPU time of binary payloads and requests through clients, beside Socket.IO (Linux)",
    needsRivals: true,
  },
  "large-state": {
    about:
      "a change, a snapshot and GET /state with up to 10,000 keys, beside Socket.IO and Fastify",
    needsRivals: true,
  },
  devices: {
    about: "up to 10,000 devices that publish and answer, beside Socket.IO",
    needsRivals: true,
  },
  "kept-types": {
    about: "plexo serve --log beside a program with 100 and 1,000 kept types",
    needsRivals: true,
  },
  settings: { about: "a page saves 100 and 1,000 settings, with 40 ms to NATS and back" },
  "python-client": { about: "plexo_connect beside nats-py and pyplexo, all with pydantic" },
  console: { about: "the console in Chromium with 1,000 types and 50,000 messages/s (Linux)" },
  record: { about: "recording 100,000 messages/s over TCP, beside a bare McapWriter" },
  playback: { about: "plexo play and plexo export of a million messages, beside @mcap/core" },
  history: { about: "exports of a log of 3 and of 30 days, beside DuckDB on Parquet (Linux)" },
  year: { about: "the start and the pages of plexo serve with a log of 365 days (Linux)" },
  "catch-up": {
    about: "a restarted logger gets a day of readings, beside a persistent session of MQTT",
    command: ["--expose-gc", "build/bench/catch-up.js"],
  },
  epgm: { about: "reliable multicast beside libzmq's, between network namespaces (Linux, root)" },
  multicast: { about: "multicast's rate, bytes on the network, idle traffic and start (Linux)" },
  mesh: { about: "the CPU time of the mesh beside pub/sub, multicast, Zenoh and bare sockets" },
  http: { about: "publishing through the HTTP gateway, beside a bare node:http server" },
  kept: { about: "kept values beside MQTT's retained messages and a NATS bucket (Linux)" },
  questions: { about: "request/reply beside nats.js, gRPC and Moleculer", needsRivals: true },
  soak: {
    about: "the memory of a pair and of pub/sub after 10 million messages and 1,000 reconnects",
    command: ["--expose-gc", "build/bench/soak.js"],
  },
  "agreement-cost": {
    about: "what the agreement on multicast addresses costs in messages and memory",
    command: ["--expose-gc", "build/test/release/agreement-cost/main.js"],
  },
  results: { about: "measures and replaces the tables of bench/RESULTS.md (Linux, root, 90 min)" },
};

const help = `Usage: npm run bench "--" [NAME] [OPTION...]

The main benchmarks; name one or several, or none to run them all:
${linesOf(mainParts)}

Other benchmarks; name one:
${linesOf(others)}

Options:
  --quick         short runs, not saved in .cache/bench/ (all but agreement-cost and results)
  --minutes N     console: how long the load lasts (default: 1)
  --seconds N     record: how long the recording lasts (default: 40)
  --folder DIR    year: keep the generated log there, and use it again
  --saved         results: fill the page from the saved results, without measuring

The comment at the top of bench/NAME.ts lists the parts and further options of a benchmark.`;

process.exitCode = main(process.argv.slice(2));

/**
 * @param {readonly string[]} args
 * @returns {number} The exit code.
 */
function main(args) {
  if (args.includes("--help") || args.includes("-h")) {
    console.log(help);
    return 0;
  }
  const names = args.filter((argument) => !argument.startsWith("--"));
  const [name = ""] = names;
  if (Object.hasOwn(others, name)) {
    const { command = [`build/bench/${name}.js`], needsRivals = false } = others[name] ?? {};
    return run([...command, ...args.toSpliced(args.indexOf(name), 1)], needsRivals);
  }
  const unknown = names.find((part) => !Object.hasOwn(mainParts, part));
  if (unknown !== undefined) {
    const problem = Object.hasOwn(others, unknown)
      ? `The benchmark ${unknown} cannot be combined with others.`
      : `There is no benchmark ${unknown}.`;
    console.error(`${problem}\n\n${help}`);
    return 2;
  }
  const needsRivals = names.length === 0 || names.some((part) => mainParts[part]?.needsRivals);
  return run(["--expose-gc", "build/bench/main.js", ...args], needsRivals);
}

/**
 * @param {readonly string[]} command The arguments of Node.
 * @param {boolean} needsRivals
 * @returns {number} The exit code.
 */
function run(command, needsRivals) {
  if (needsRivals) provideRivals();
  const { status, signal, error } = spawnSync(process.execPath, command, { stdio: "inherit" });
  if (status === null) console.error(error?.message ?? `The benchmark ended with ${signal}.`);
  return status ?? 1;
}

/**
 * Installs the libraries of bench/package.json unless they are up to date, and links them into the
 * build. They are installed in .cache, because a change in bench/ makes the build stale, and each
 * build replaces build/.
 */
function provideRivals() {
  const folder = resolve(".cache/rivals");
  const lock = "bench/package-lock.json";
  // Written last, and inside node_modules, so that an incomplete installation is repeated.
  const stamp = join(folder, "node_modules/.installed-lock.json");
  if (!existsSync(stamp) || !readFileSync(stamp).equals(readFileSync(lock))) {
    console.error("installing the rivals of the benchmarks");
    mkdirSync(folder, { recursive: true });
    copyFileSync("bench/package.json", join(folder, "package.json"));
    copyFileSync(lock, join(folder, "package-lock.json"));
    const command = "npm ci --ignore-scripts --no-audit --no-fund --loglevel=error";
    // npm's output goes to standard error, since standard output has the tables.
    const { status } = spawnSync(command, { cwd: folder, shell: true, stdio: ["ignore", 2, 2] });
    if (status !== 0) throw new Error(`${command} failed in ${folder}`);
    copyFileSync(lock, stamp);
  }
  const link = "build/bench/node_modules";
  if (existsSync(link)) return;
  // A link is left dangling when the repository moves.
  rmSync(link, { force: true });
  // On Windows, a junction needs no privileges.
  symlinkSync(join(folder, "node_modules"), link, "junction");
}

/** @param {Readonly<Record<string, Benchmark>>} benchmarks */
function linesOf(benchmarks) {
  return Object.entries(benchmarks)
    .map(([name, { about }]) => `  ${name.padEnd(16)}${about}`)
    .join("\n");
}
