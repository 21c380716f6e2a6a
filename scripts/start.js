/**
 * `npm start`: installs and builds if needed, then runs the brewery with its console. Arguments go to
 * the brewery.
 *
 * Node 12 must be able to load this file and report that it is too old. So the file imports only modules
 * of Node, and has no top-level `await`, `?.` or `??`.
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";

/** @type {NodeJS.Signals[]} */
const endSignals = ["SIGINT", "SIGTERM", "SIGHUP"];
const isWindows = process.platform === "win32";

void start();

async function start() {
  checkNodeVersion();
  const { endWithNpm } = await import("./end-with-npm.js");
  endWithNpm();
  await runScript(["scripts/install.js"]);
  await runScript(["scripts/build.js", "--if-stale"]);
  // The launcher runs in this process, so that it receives the signals and sets the exit status.
  process.argv.push("--console");
  await import(new URL("../build/demo/main.js", import.meta.url).href);
}

/** Exits unless this version of Node is in one of the ranges of `engines` in package.json. */
function checkNodeVersion() {
  const text = readFileSync("package.json", "utf8");
  const { engines } = /** @type {{ engines: { node: string } }} */ (JSON.parse(text));
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  const isSupported = engines.node.split(" || ").some((range) => {
    const [majorMin = 0, minorMin = 0] = range.replace(/^\D+/, "").split(".").map(Number);
    return major === majorMin ? minor >= minorMin : major > majorMin && range.startsWith(">=");
  });
  if (isSupported) return;
  console.error(`plexo needs Node ${engines.node}, but this is Node ${process.versions.node}.`);
  console.error("Install a newer version from https://nodejs.org, then run `npm start` again.");
  process.exit(1);
}

/**
 * Runs a script, and exits if it fails. A signal kills the script and the processes that it has started,
 * which is safe: the next run repeats an unfinished installation or build.
 * @param {readonly string[]} args The script and its arguments.
 * @returns {Promise<void>}
 */
function runScript(args) {
  // Windows has no process groups. There, Node kills the children of a process that ends.
  const child = spawn(process.execPath, args, {
    detached: !isWindows,
    stdio: ["ignore", "inherit", "inherit"],
  });
  /** @param {NodeJS.Signals} signal */
  const interrupt = (signal) => {
    try {
      if (!isWindows && child.pid !== undefined) process.kill(-child.pid, "SIGKILL");
    } finally {
      stopListening();
      process.kill(process.pid, isWindows ? "SIGTERM" : signal);
    }
  };
  const stopListening = () => {
    for (const signal of endSignals) process.off(signal, interrupt);
  };
  for (const signal of endSignals) process.on(signal, interrupt);
  return new Promise((resolve) => {
    child.once("exit", (code) => {
      stopListening();
      if (code === 0) return resolve();
      console.error(`\nThe brewery has not started, because ${args[0]} failed.`);
      process.exit(1);
    });
  });
}
