import { chmod, chown, readFile, stat, writeFile } from "node:fs/promises";
import process from "node:process";
import { expect, test } from "vitest";
import { partPath } from "../../../src/record/file/part-names.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { needs } from "../../support/platform.ts";
import { goldenEvents, goldenEventsAsRead } from "../../support/record/golden-events.ts";
import { eventsOf, message, temporaryPath, writeChunks } from "../../support/recording-files.ts";

const golden = "test/golden/recording-1.mcap";
const run = (...args) => new TestShell().run(...args);

function onTerminal(...args) {
  const shell = new TestShell();
  Object.assign(shell.stdout, { isTTY: true, columns: 100 });
  shell.env["NO_COLOR"] = "1";
  return shell.run(...args);
}

async function cutCopy(path) {
  await writeFile(path, (await readFile(golden)).subarray(0, -100));
  return path;
}

test("info prints tables on a terminal", async () => {
  expect((await onTerminal("info", golden)).stdout).toMatchInlineSnapshot(`
    "time      2026-03-01T12:00:00.000Z to 2026-03-01T12:00:04.000Z (4.0 s)
    size      4.7 kB
    messages  5
    lost      3: 3 gap
    state     complete

    TOPIC                           MESSAGES  LOST  PAYLOADS  SCHEMA       KEPT
    dev.brewery.Done.bytes                 1     0     0.0 B  -            -
    dev.brewery.Outside.json               1     0     4.0 B  -            -
    dev.brewery.Reading.json               2     3    52.0 B  json-schema  yes
    dev.brewery.Valve.string_UTF-8         1     0     4.0 B  -            -

    PROGRAM    HOST    AT THE END  ID
    Gärkeller  cellar  silent      00112233445566aa
    "
  `);
});

test("info prints JSON in a pipe", async () => {
  const { stdout, exitCode } = await run("info", golden);
  expect(exitCode).toBe(0);
  const json = JSON.parse(stdout);
  expect(json).toMatchObject({
    first: "2026-03-01T12:00:00.000Z",
    durationMs: 4_000,
    messageCount: 5,
    isComplete: true,
    losses: [{ reason: "gap", count: 3 }],
    programs: [{ name: "Gärkeller", status: "silent" }],
  });
  expect(json.topics[2]).toMatchObject({ messageCount: 2, schema: "json-schema", isKept: true });
});

test("info escapes the texts of a recording", async () => {
  const path = await temporaryPath();
  const text = "\u001b[2J\u009b\u202e";
  const [program] = goldenEvents;
  await writeChunks(path, [
    { ...program, id: text, name: text, host: text, status: text },
    { kind: "loss", timeMs: program.timeMs, topic: undefined, count: 1, reason: text },
    message(1, { topic: text }),
  ]);
  for (const { stdout } of [await onTerminal("info", path), await run("info", path)]) {
    expect(stdout).toContain("[2J");
    for (const unsafe of ["\u001b", "\u009b", "\u202e"]) expect(stdout).not.toContain(unsafe);
  }
});

test("info says that a cut file needs repair, and repair makes a complete copy", async () => {
  const path = await cutCopy(await temporaryPath());
  const copy = path.replace(/\.mcap$/, ".repaired.mcap");
  expect((await onTerminal("info", path)).stdout).toContain("is cut, or still being written");
  expect(await run("info", path, "--verify")).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('"isComplete":false'),
  });
  const before = await readFile(path);
  expect(await run("repair", path)).toMatchObject({
    exitCode: 0,
    stderr: `plexo: wrote 5 messages to ${copy}\n`,
  });
  expect(await eventsOf(copy)).toStrictEqual(goldenEventsAsRead);
  expect((await run("repair", copy)).stderr).toContain("needs no repair");
  for (const args of [[], ["-o", path]]) {
    const stderr = expect.stringContaining("--force");
    expect(await run("repair", path, ...args)).toMatchObject({ exitCode: 2, stderr });
  }
  expect(await readFile(path)).toEqual(before);
  expect((await run("repair", path, "-o", path, "--force")).exitCode).toBe(0);
  expect(JSON.parse((await run("info", path, "--verify")).stdout).isComplete).toBe(true);
});

test.each([
  ["export", "out.csv", golden, "dev.brewery.Reading.json"],
  ["export", "out.xlsx", golden],
  ["repair", "out.mcap", golden],
  ["record", "out.mcap", ">", "--via", "pair://127.0.0.1:0?bind", "--for", "0"],
])("%s --force keeps the mode and the owner of %s", async (command, name, ...args) => {
  needs("POSIX file permissions");
  const path = await temporaryPath(name);
  await writeFile(path, "");
  await chmod(path, 0o640);
  if (process.getuid() === 0) await chown(path, 1234, 2345);
  const { mode, uid, gid } = await stat(path);
  expect(await run(command, ...args, "-o", path, "--force")).toMatchObject({ exitCode: 0 });
  expect(await stat(path)).toMatchObject({ mode, uid, gid });
  expect(await readFile(path)).not.toHaveLength(0);
});

test("repair names the part that needs it", async () => {
  const path = await temporaryPath();
  const part = await cutCopy(partPath(path, 1));
  const stderr = expect.stringContaining(part);
  expect(await run("repair", path)).toMatchObject({ exitCode: 2, stderr });
});

test.each(["info", "repair"])("%s refuses a file that is not a recording", async (command) => {
  const stderr = "plexo: package.json is not an MCAP file\n";
  expect(await run(command, "package.json")).toEqual({ exitCode: 1, stdout: "", stderr });
});

test.each(["play", "export", "console"])(
  "Ctrl-C stops %s while it opens a file",
  async (command) => {
    const path = await temporaryPath();
    // Reading it would end with another exit code.
    await writeFile(path, "notes");
    const shell = new TestShell();
    shell.interrupt();
    const output = command === "export" ? ["-o", `${path}.csv`] : [];
    expect(await shell.run(command, path, ...output)).toMatchObject({ exitCode: 130 });
  },
);
