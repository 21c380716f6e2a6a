/** Installs the packages of package-lock.json, unless node_modules already has them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, rmSync } from "node:fs";
import { basename } from "node:path";
import process from "node:process";
import { takeBuildTurn } from "./build-turn.js";
import { installationRecord, isInstallationCurrent } from "./install-state.js";

const npmArgs = [
  "ci",
  // These override NODE_ENV=production and the setting `omit`.
  "--include=dev",
  "--include=optional",
  "--include=peer",
  // The script `prepare` would build, and wait for the turn that this process holds.
  "--ignore-scripts",
  "--no-audit",
  "--no-fund",
  "--loglevel=error",
];

if (!isInstallationCurrent()) {
  // An installation must not remove the tools of a running build, or the files of another installation.
  await takeBuildTurn(() => console.error("waiting for another installation or build of plexo"));
  if (!isInstallationCurrent()) await install();
}

async function install() {
  console.error("installing packages with `npm ci`; this needs the network, and can take a minute");
  // npm removes the old packages in any order, so the record could survive an interruption.
  rmSync(installationRecord, { force: true });
  const npm = spawnNpm();
  await once(npm, "exit");
  // Some versions of npm exit with 0 when the network fails.
  if (npm.exitCode === 0 && existsSync(installationRecord)) return;
  console.error(
    "\nnpm could not install the packages. If it cannot reach the registry, check your network, " +
      "your proxy and `npm config get registry`. Then run `npm start` again.",
  );
  process.exitCode = 1;
}

function spawnNpm() {
  // On Windows, the command `npm` is a batch file, which only a shell can run.
  const path = process.env["npm_execpath"] ?? "";
  if (basename(path) === "npm-cli.js") {
    return spawn(process.execPath, [path, ...npmArgs], { stdio: "inherit" });
  }
  // Another package manager, or none, has started this script.
  return spawn(`npm ${npmArgs.join(" ")}`, { shell: true, stdio: "inherit" });
}
