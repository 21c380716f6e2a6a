/**
 * Installs Home Assistant and Zigbee2MQTT once, then runs this folder's tests, or those that the arguments name, in a
 * network namespace with only loopback, because Home Assistant listens on all addresses and scans its network.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { obtainPython } from "../../../scripts/obtain-python.js";

const pythonVersion = "3.14";
const packages = [
  "homeassistant==2026.12.2",
  "home-assistant-frontend==20261125.5",
  "paho-mqtt==2.1.0",
  "aiohasupervisor==0.11.0",
];
const zigbee2mqtt = "zigbee2mqtt@2.14.1";
const folder = resolve(".cache/home-assistant");
// The process namespace ends every program of the test when the test ends, however it ends.
const namespaces = ["--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** @param {string} file @param {readonly string[]} args */
function works(file, args) {
  return spawnSync(file, args, { stdio: "ignore" }).status === 0;
}

/** @param {string} message @returns {never} */
function fail(message) {
  console.error(message);
  process.exit(1);
}

/** @param {string} file @param {readonly string[]} args */
function run(file, args) {
  const { status } = spawnSync(file, args, { stdio: "inherit" });
  if (status !== 0) fail(`The installation has failed: ${file} ${args.join(" ")} failed`);
}

function install() {
  const stamp = `${folder}/installed.txt`;
  const wanted = [pythonVersion, ...packages].join("\n");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === wanted) return;
  console.log(`installing Home Assistant into ${folder}, once (about 1 GB)`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const { uv, python } = obtainPython(`${folder}/python`, pythonVersion);
  run(uv, ["venv", "-q", "-p", python, `${folder}/venv`]);
  run(uv, ["pip", "install", "-q", "-p", `${folder}/venv/bin/python`, ...packages]);
  writeFileSync(stamp, wanted);
}

function installZigbee2mqtt() {
  const prefix = resolve(".cache/zigbee2mqtt");
  const stamp = `${prefix}/installed.txt`;
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === zigbee2mqtt) return;
  const options = [
    "--ignore-scripts",
    "--no-audit",
    "--no-fund",
    "--save-exact",
    "--loglevel=error",
  ];
  run("npm", ["install", "--prefix", prefix, ...options, zigbee2mqtt]);
  writeFileSync(stamp, zigbee2mqtt);
}

if (!works("unshare", [...namespaces, "ip", "link", "set", "lo", "up"])) {
  fail("This test needs Linux with unshare and ip, and root or unprivileged user namespaces.");
}
install();
installZigbee2mqtt();
if (!process.argv.includes("--install-only")) {
  const vitest = ["node_modules/vitest/vitest.mjs", "run"];
  // Each test builds on the one before it.
  const config = ["--project", "release", "--bail", "1", ...process.argv.slice(2)];
  const shell = ["sh", "-c", 'ip link set lo up && "$@"', "sh"];
  const command = [...namespaces, ...shell, process.execPath, ...vitest, ...config];
  const env = { ...process.env, NETWORK_IS_ISOLATED: "true" };
  process.exitCode = spawnSync("unshare", command, { stdio: "inherit", env }).status ?? 1;
}
