/** A recording has all messages of its network, so other users cannot read it. An export follows the umask. */
import { chmod, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import process from "node:process";
import { beforeEach, expect, test } from "vitest";
import { rewrite } from "../../../src/record/file/repair.ts";
import { createRecordingFile } from "../../../src/record/file/writer.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { needs } from "../../support/platform.ts";
import { temporaryPath } from "../../support/recording-files.ts";

const golden = "test/golden/recording-1.mcap";
const record = ["record", ">", "--via", "pair://127.0.0.1:0?bind", "--for", "0"];
const modeOf = async (path) => ((await stat(path)).mode & 0o777).toString(8);

async function run(...args) {
  expect(await new TestShell().run(...args)).toMatchObject({ exitCode: 0 });
}

async function recordingWithMode(mode) {
  const path = await temporaryPath();
  await writeFile(path, await readFile(golden));
  await chmod(path, mode);
  return path;
}

beforeEach(() => {
  needs("POSIX file permissions");
  const umask = process.umask(0o022);
  return () => void process.umask(umask);
});

test.each([
  ["createRecordingFile", async (path) => (await createRecordingFile(path)).close()],
  ["record", (path) => run(...record, "-o", path)],
  ["record in parts", (path) => run(...record, "-o", path, "--max-size", "1GB")],
  ["repair", async (path) => run("repair", await recordingWithMode(0o644), "-o", path)],
])("%s creates private files", async (_, write) => {
  const path = await temporaryPath();
  await write(path);
  const names = await readdir(dirname(path));
  const modes = await Promise.all(names.map((name) => modeOf(join(dirname(path), name))));
  expect(new Set(modes)).toEqual(new Set(["600"]));
});

test.each([
  ["record", (path) => run(...record, "-o", path, "--force")],
  ["repair", (path) => run("repair", path, "-o", path, "--force")],
  ["packing", (path) => rewrite(path, path, { overwrite: true })],
])("%s closes a file that everyone could read, and keeps a group's access", async (_, replace) => {
  const paths = [await recordingWithMode(0o644), await recordingWithMode(0o640)];
  for (const path of paths) await replace(path);
  expect(await Promise.all(paths.map(modeOf))).toEqual(["600", "640"]);
});

test("the export of a private recording follows the umask", async () => {
  const path = await temporaryPath("out.csv");
  await run("export", await recordingWithMode(0o600), "dev.brewery.Reading.json", "-o", path);
  expect(await modeOf(path)).toBe("644");
});
