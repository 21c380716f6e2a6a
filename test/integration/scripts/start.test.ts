// @module-tag long
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { installationRecord, isInstallationCurrent } from "../../../scripts/install-state.js";
import { endWithUs } from "../../support/end-with-us.ts";
import { has, needs } from "../../support/platform.ts";

/** Runs `npm start` without input, a terminal or a browser. */
function npmStart(cwd: string, args: readonly string[] = [], env: NodeJS.ProcessEnv = {}) {
  const command = ["npm start --", ...args.map((each) => `"${each}"`)].join(" ");
  // With `exec`, the child is npm itself, and not a shell around it.
  const npm = spawn(has.Windows ? command : `exec ${command}`, {
    cwd,
    env: { ...process.env, BROWSER: "none", npm_config_update_notifier: "false", ...env },
    shell: true,
    detached: !has.Windows,
    stdio: ["ignore", "pipe", "pipe"],
  });
  endWithUs(npm);
  let output = "";
  for (const stream of [npm.stdout, npm.stderr]) stream.on("data", (text) => (output += text));
  // Every descendant inherits standard error, so "close" proves that all of them have ended.
  const ended = once(npm, "close").then(([status]) => ({ status, output }));
  const stop = () => {
    const isRunning = npm.exitCode === null && npm.signalCode === null;
    if (isRunning && has.Windows) execFileSync("taskkill", ["/f", "/t", "/pid", `${npm.pid}`]);
    else npm.kill("SIGTERM");
    return ended;
  };
  onTestFinished(async () => void (await stop()));
  return { npm, ended, stop, output: () => output };
}

test("npm start prints the URL of a console with the brewery's types, and leaves no process", async () => {
  // An installation would remove the packages of the running tests.
  expect(isInstallationCurrent(), "node_modules is outdated; run `npm ci`").toBe(true);
  const via = `mesh://start-${process.pid}?interface=127.0.0.1`;
  const started = npmStart(".", ["--port", "0", "--via", via]);
  await expect.poll(started.output).toMatch(/^http:.*\n/m);
  const url = new URL(/^http:.*/m.exec(started.output())?.[0] ?? "");
  expect(await (await fetch(url)).text()).toContain("<title>");

  const token = new URLSearchParams(url.hash.slice(1)).get("token");
  const fetchTypes = async () => {
    const response = await fetch(new URL("/api", url), {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify([{ name: "tree", input: { search: "" } }]),
    });
    return await response.text();
  };
  await expect.poll(fetchTypes).toMatch(/dev\.brewery\.[\w.]*Temperature/);
  await expect.poll(fetchTypes).toMatch(/dev\.brewery\.[\w.]*SetPoint/);

  await started.stop();
  await expect(fetch(url)).rejects.toThrow("fetch failed");
});

describe("npm start in a small project with the same scripts", () => {
  const installing = "installing packages";
  let folder: string;

  function write(path: string, text: string): void {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }

  /** The only dependency is a local folder, so npm needs no network. */
  function writeManifests(toolVersion: string, node = ">=20.0.0"): void {
    const devDependencies = { tool: "file:tool" };
    const scripts = { start: "node scripts/start.js" };
    const manifest = { type: "module", engines: { node }, scripts, devDependencies };
    const packages = {
      "": { devDependencies },
      "node_modules/tool": { resolved: "tool", link: true },
      tool: { version: toolVersion, dev: true },
    };
    write("package.json", JSON.stringify(manifest));
    write("package-lock.json", JSON.stringify({ lockfileVersion: 3, packages }));
    write("tool/package.json", JSON.stringify({ name: "tool", version: toolVersion }));
  }

  async function expectInstallation(isExpected: boolean, env?: NodeJS.ProcessEnv): Promise<void> {
    const { status, output } = await npmStart(folder, ["--port", "a b"], env).ended;
    expect(output).toContain('brewery ["--port","a b","--console"]');
    expect(output.includes(installing)).toBe(isExpected);
    expect(status).toBe(0);
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "plexo start "));
    for (const name of ["start", "end-with-npm", "install", "install-state", "build-turn"]) {
      cpSync(`scripts/${name}.js`, join(folder, `scripts/${name}.js`));
    }
    writeManifests("1.0.0");
    write("tool/index.js", "");
    write("scripts/build.js", 'import "tool";');
    write("build/demo/main.js", 'console.log("brewery", JSON.stringify(process.argv.slice(2)));');
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  test("installs the development tools once, even in production", async () => {
    await expectInstallation(true, { NODE_ENV: "production", npm_config_omit: "dev" });
    await expectInstallation(false);
  });

  test("installs again after an interruption, a removed package, or a new lock file", async () => {
    await expectInstallation(true);
    rmSync(join(folder, installationRecord));
    await expectInstallation(true);
    rmSync(join(folder, "node_modules/tool"), { recursive: true });
    await expectInstallation(true);
    writeManifests("2.0.0");
    await expectInstallation(true);
    expect(readFileSync(join(folder, installationRecord), "utf8")).toContain("2.0.0");
  });

  test("installs once if two run at the same time", async () => {
    const results = await Promise.all([npmStart(folder).ended, npmStart(folder).ended]);
    expect(results.map(({ status }) => status)).toEqual([0, 0]);
    expect(results.filter(({ output }) => output.includes(installing))).toHaveLength(1);
  });

  test("explains a failed installation", async () => {
    rmSync(join(folder, "package-lock.json"));
    const { status, output } = await npmStart(folder).ended;
    expect(output).toContain("npm could not install the packages");
    expect(status).toBe(1);
  });

  test("refuses an unsupported Node before it installs", async () => {
    writeManifests("1.0.0", "^18.0.0 || >=999.1.0");
    const { status, output } = await npmStart(folder).ended;
    expect(output).toContain(`>=999.1.0, but this is Node ${process.versions.node}`);
    expect(output).not.toContain(installing);
    expect(status).toBe(1);
  });

  test.each([
    ["SIGINT", "npm's process group, like Ctrl-C"],
    ["SIGTERM", "npm"],
    ["SIGHUP", "npm"],
  ])("ends the build's processes on %s to %s", async (signal, target) => {
    needs("POSIX signals");
    write("compiler.js", 'console.log("compiling"); setInterval(() => {}, 1000);');
    write("scripts/build.js", 'import { fork } from "node:child_process"; fork("compiler.js");');
    const { npm, ended, output } = npmStart(folder);
    await expect.poll(output).toContain("compiling");
    if (target === "npm") npm.kill(signal);
    else process.kill(-Number(npm.pid), signal);
    expect((await ended).output).not.toContain("brewery [");
  });
});
