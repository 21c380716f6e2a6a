/** The lock files that `plexo check --update` of each release has written. */
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { storedFormOf } from "../../../src/cli/commands/check/definition.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { copyOfStored, storedPath, versionsFrom } from "../../support/stored/files.ts";
import { Custom, Patterned, Recursive } from "../../support/stored/types.js";

const check = (lock: string, ...flags: string[]) =>
  new TestShell().run("check", resolve("test/support/stored/types.js"), "--lock", lock, ...flags);

describe.each(versionsFrom("0.4"))("a lock file of %s", (version) => {
  test("has the present version of each unchanged type, and is not rewritten", async () => {
    const lock = copyOfStored(version, "plexo.lock.json");
    const text = readFileSync(lock, "utf8");
    expect(await check(lock, "--frozen")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await check(lock, "--update")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(readFileSync(lock, "utf8")).toBe(text);
  });

  test("shows a changed unit", async () => {
    const lock = copyOfStored(version, "plexo.lock.json");
    writeFileSync(lock, readFileSync(lock, "utf8").replace("°C", "°F"));
    expect(await check(lock)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining("°F") });
  });
});

test.each([
  ["recursion", Recursive],
  ["a custom check", Custom],
  ["a pattern", Patterned],
])("a type with a refinement and %s has the schema text of 0.4", (_, { name, codec }) => {
  const lock = JSON.parse(readFileSync(storedPath("0.4", "plexo.lock.json"), "utf8"));
  const { schema } = lock.types.find(({ topic }) => topic === name);
  expect(JSON.stringify(storedFormOf(codec).json)).toBe(JSON.stringify(schema.json));
});
