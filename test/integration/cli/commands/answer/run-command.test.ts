import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { PassThrough } from "node:stream";
import { AnswerError } from "plexo";
import { describe, expect, onTestFinished, test } from "vitest";
import { batchLineOf, findBatchFile } from "../../../../../src/cli/commands/answer/batch-file.ts";
import { runCommand } from "../../../../../src/cli/commands/answer/run-command.ts";
import { allNeed } from "../../../../support/platform.ts";

function run(command: readonly string[], input = "", signal = new AbortController().signal) {
  return runCommand(command, { input, signal, stderr: new PassThrough().resume() });
}

/** A folder with these files. Its name has a space, like "Program Files". */
function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), "plexo run-"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 10 }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

function isRunning(id: number): boolean {
  try {
    return process.kill(id, 0);
  } catch {
    return false;
  }
}

/** Writes its process id to the file in its argument, and never exits. */
const idling = `const { renameSync, writeFileSync } = require("fs");
  const file = process.argv[2];
  writeFileSync(file + ".new", String(process.pid));
  renameSync(file + ".new", file);
  setInterval(() => {}, 1000);`;

async function expectKilledOnAbort(command: readonly string[], folder: string): Promise<void> {
  const [file, abort] = [join(folder, "id"), new AbortController()];
  const running = run([...command, file], "", abort.signal);
  await expect.poll(() => existsSync(file)).toBe(true);
  abort.abort();
  await expect(running).rejects.toThrow("ended with SIGTERM");
  await expect.poll(() => isRunning(Number(readFileSync(file, "utf8")))).toBe(false);
}

test.each([
  ["does not exist", ["plexo-no-such-command"]],
  ["has no name", [""]],
  ["is below a file", [join(process.execPath, "x")]],
  ["has a zero byte in an argument", [process.execPath, "\0"]],
])("a command that %s fails, and its requester does not learn why", async (_, command) => {
  const error = await run(command).catch((cause: unknown) => cause);
  expect(error).not.toBeInstanceOf(AnswerError);
  expect(error.message).toMatch(/^the command cannot be started: /);
});

test("a command is killed when its request is aborted", async () => {
  const folder = folderWith({ "idle.cjs": idling });
  await expectKilledOnAbort([process.execPath, join(folder, "idle.cjs")], folder);
});

test("a command that never stops printing fails", async () => {
  const script = `const chunk = Buffer.alloc(1 << 20);
    const print = () => process.stdout.write(chunk, print);
    print();`;
  await expect(run([process.execPath, "-e", script])).rejects.toThrow("has printed more than");
});

test("a batch file is found as Windows finds it", () => {
  const first = folderWith({ count: "", "count.cmd": "", "both.exe": "", "both.cmd": "" });
  const second = folderWith({ "count.exe": "", "old.bat": "" });
  mkdirSync(join(first, "old.cmd"));
  const find = (name: string) => findBatchFile(name, { PATH: `${first};;"${second}"` });
  expect(find("count")).toBe(join(first, "count.cmd"));
  expect(find("both.cmd")).toBe(join(first, "both.cmd"));
  expect(find("old")).toBe(join(second, "old.bat"));
  expect(find(join(second, "old"))).toBe(join(second, "old.bat"));
  for (const name of ["both", "count.exe", "./count", "none"]) expect(find(name)).toBeUndefined();
});

test("the arguments of a batch file are quoted for cmd, and line breaks are refused", () => {
  expect(batchLineOf("a b.cmd", ["-c", "", "x&y", '"&"', "a b\\", '\\"'])).toBe(
    String.raw`"a b.cmd" -c "" "x&y" """&""" "a b\\" "\\"""`,
  );
  expect(() => batchLineOf("a.cmd", ["x\ny"])).toThrow("cannot contain line breaks");
});

describe("a batch file", () => {
  allNeed("Windows");
  /** Like those that npm writes. */
  const shim = `@"${process.execPath}" "%~dp0script.cjs" %*\r\n@exit /b %errorlevel%\r\n`;

  test("gets its arguments and the request as text", async () => {
    const script = `const input = require("fs").readFileSync(0, "utf8");
      console.log(JSON.stringify([input, ...process.argv.slice(2)]));`;
    const folder = folderWith({ "count.cmd": shim, "script.cjs": script });
    const texts = ['" & echo %PATH% !PATH! | more\n', "a b", "x&y", "dev.>", '{"a":"b|c"}', "^"];
    const [input, ...args] = texts;
    expect(JSON.parse(await run([join(folder, "count"), ...args], input))).toEqual(texts);
  });

  test("fails with its exit code", async () => {
    const folder = folderWith({ "count.cmd": shim, "script.cjs": "process.exit(3)" });
    await expect(run([join(folder, "count.cmd")])).rejects.toThrow("ended with 3");
  });

  test("is killed with the program that it has started", async () => {
    const folder = folderWith({ "count.cmd": shim, "script.cjs": idling });
    await expectKilledOnAbort([join(folder, "count.cmd")], folder);
  });
});
