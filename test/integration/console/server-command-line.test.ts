/** The options of `plexo console`, and how it opens the browser. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { openNetwork } from "../../support/console/network.ts";
import { spawnConsole, startConsole } from "../../support/console/running-console.ts";
import { needs } from "../../support/platform.ts";

test("a default port that is taken is skipped; a given one is an error", async () => {
  const args = ["--via", (await openNetwork()).via];
  const start = async () =>
    Number(new URL((await startConsole(args, { defaults: ["--no-open"] })).url).port);
  const [first, second] = [await start(), await start()];
  expect(second).not.toBe(first);
  for (const port of [first, second]) expect(port - 5590).toSatisfy((n) => n >= 0 && n < 100);
  const third = spawnConsole([...args, "--port", `${first}`]);
  expect(await third.exitCode).toBe(1);
  expect(third.stderr.lines).toEqual([expect.stringContaining("choose another with --port")]);
});

test.each([
  [["--port", "65536"], "Give a port"],
  [["--host", ""], "Give an address"],
  [["--host", "localhost:80"], "without a port"],
  [["--history-mb", "0"], "at least 1"],
  [["--read-only", "--allow-remote-writes"], "cannot be used with"],
])("%j is a usage error", async (args, reason) => {
  const { via } = await openNetwork();
  const { exitCode, stderr } = await new TestShell().run("console", "--via", via, ...args);
  expect(stderr).toContain(reason);
  expect(exitCode).toBe(2);
});

test("the browser gets a private file and not the token; Ctrl-C removes the file", async () => {
  needs("a POSIX shell");
  const folder = mkdtempSync(join(tmpdir(), "plexo browser; "));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const browser = join(folder, "browser");
  writeFileSync(browser, '#!/bin/sh\necho "$@" > "$0.new"; mv "$0.new" "$0.txt"', { mode: 0o700 });
  const server = await startConsole(["--via", (await openNetwork()).via], {
    defaults: ["--port", "0"],
    env: { BROWSER: browser, HOME: folder, TMPDIR: folder },
  });
  await expect.poll(() => existsSync(`${browser}.txt`)).toBe(true);
  const file = readFileSync(`${browser}.txt`, "utf8").trim();
  expect(file).not.toContain(server.token);
  expect(readFileSync(file, "utf8")).toContain(server.url);
  for (const path of [file, dirname(file)]) expect(statSync(path).mode & 0o077).toBe(0);
  expect(await server.stop()).toBe(0);
  expect(existsSync(dirname(file))).toBe(false);
});

test("without a browser it says so, and goes on", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-browser-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const server = await startConsole(["--via", (await openNetwork()).via], {
    defaults: ["--port", "0"],
    env: { BROWSER: join(folder, "missing"), HOME: folder, TMPDIR: folder },
  });
  await expect.poll(() => String(server.command.stderr)).toContain("cannot open a browser");
  expect(await server.call("status", {})).toMatchObject({ typeCount: 0 });
});
