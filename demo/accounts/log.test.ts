import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { has } from "../../test/support/platform.ts";
import { countLines, sizeOf } from "./log.ts";

let directory: string;
let path: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "plexo-log-"));
  path = join(directory, "messages.ndjson");
});

afterEach(async () => {
  await rm(directory, { recursive: true });
});

test("a missing file has no bytes; a path that leads through a file is an error", async () => {
  expect(await sizeOf(path)).toBe(0);
  await appendFile(path, "{}\n");
  expect(await sizeOf(path)).toBe(3);
  // Windows reports ENOENT here, too.
  if (!has.Windows) await expect(sizeOf(join(path, "below"))).rejects.toThrow("ENOTDIR");
});

test("only new and complete lines are counted", async () => {
  await appendFile(path, "old\nold\n");
  const start = await sizeOf(path);
  await appendFile(path, "new ü\nnew\ncut");
  expect(await countLines(path, start)).toBe(2);
  expect(await countLines(path, 0)).toBe(4);
});

test("all lines of a file that is larger than one read are counted", async () => {
  await appendFile(path, "0123456789abcdef\n".repeat(20_000));
  expect(await countLines(path, 0)).toBe(20_000);
});
